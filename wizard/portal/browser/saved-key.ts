// A browser can't tell whether a download was saved, so it keeps the private key for another try. Once the key has a
// certificate, it is kept only in encrypted form. The secret for it comes with each kit, so what stays in the browser
// is useless once the portal refuses the kit: after the invitation has expired, a revocation or a removal.

const toBytes = (base64: string): Uint8Array<ArrayBuffer> => Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));
const toBase64 = (bytes: Uint8Array): string => btoa(String.fromCharCode(...bytes));

export interface EncryptedKey {
  readonly iv: string;
  readonly data: string;
}

const importSecret = (secret: string): Promise<CryptoKey> =>
  crypto.subtle.importKey('raw', toBytes(secret), 'AES-GCM', false, ['encrypt', 'decrypt']);

export async function encryptKey(privateKey: string, secret: string): Promise<EncryptedKey> {
  const iv = crypto.getRandomValues(new Uint8Array(12));
  const plain = new TextEncoder().encode(privateKey);
  const data = await crypto.subtle.encrypt({ name: 'AES-GCM', iv }, await importSecret(secret), plain);
  return { iv: toBase64(iv), data: toBase64(new Uint8Array(data)) };
}

export async function decryptKey({ iv, data }: EncryptedKey, secret: string): Promise<string> {
  const key = await importSecret(secret);
  return new TextDecoder().decode(
    await crypto.subtle.decrypt({ name: 'AES-GCM', iv: toBytes(iv) }, key, toBytes(data)),
  );
}
