// The key types of devices. Browsers, renew.sh and Windows PowerShell have only ECDSA in common.

import type { KeyObject } from 'node:crypto';
import { type KeyType, keyTypeOf } from '#pki';

export const deviceCurves = {
  'ecdsa-p256': { name: 'P-256', openssl: 'prime256v1', octets: 32 },
  'ecdsa-p384': { name: 'P-384', openssl: 'secp384r1', octets: 48 },
} as const;

export type DeviceKeyType = keyof typeof deviceCurves;

export const isDeviceKeyType = (text: string): text is DeviceKeyType => Object.hasOwn(deviceCurves, text);

/** The type of a new device's key. It is the key type of the portal's CA, or P-384 if that is not ECDSA. */
export const deviceKeyTypeOf = ({ keyType }: { readonly keyType: KeyType }): DeviceKeyType =>
  isDeviceKeyType(keyType) ? keyType : 'ecdsa-p384';

/** The type of a new kit's portal.pub. A client with a P-256 key may have scripts that can verify only that curve. */
export const portalKeyTypeFor = (key: KeyObject): DeviceKeyType =>
  keyTypeOf(key) === 'ecdsa-p256' ? 'ecdsa-p256' : 'ecdsa-p384';
