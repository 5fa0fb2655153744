// The key and the client kit. The private key is created here, and only put into the downloaded file.

import { strToU8, zipSync } from 'fflate';
import { addKitLookup } from '../../artifacts/kit-location.ts';
import { installLines, loadLines, withSetupFolders } from './install-lines.ts';
import { requireElement, setElementText, setListItems } from './page.ts';

/** A public and a private key, in PEM. */
export interface KeyPair {
  readonly publicKey: string;
  readonly privateKey: string;
}

export interface Kit {
  readonly name: string;
  readonly files: Readonly<Record<string, string>>;
  readonly setupFiles: Readonly<Record<string, string>>;
  readonly access: readonly string[];
  readonly signInBy?: string;
  readonly storageSecret: string;
}

function pem(label: string, der: ArrayBuffer): string {
  const text = btoa(String.fromCharCode(...new Uint8Array(der)));
  return `-----BEGIN ${label}-----\n${text.replace(/.{64}(?=.)/g, '$&\n')}\n-----END ${label}-----\n`;
}

export async function createKeys(): Promise<KeyPair> {
  const { curve: namedCurve = '' } = requireElement('main').dataset;
  const pair = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve }, true, ['sign', 'verify']);
  return {
    publicKey: pem('PUBLIC KEY', await crypto.subtle.exportKey('spki', pair.publicKey)),
    privateKey: pem('PRIVATE KEY', await crypto.subtle.exportKey('pkcs8', pair.privateKey)),
  };
}

/** A name for this device, such as `Firefox on Linux`. */
export function deviceName(): string {
  const first = (names: readonly string[]): string | undefined =>
    names.find((name) => navigator.userAgent.includes(name));
  const browser = first(['Firefox', 'Edg', 'Chrome', 'Safari'])?.replace('Edg', 'Edge') ?? 'browser';
  const system = first(['Windows', 'Android', 'iPhone', 'Mac', 'Linux']);
  return system === undefined ? browser : `${browser} on ${system}`;
}

export function deviceKind(): 'phone' | 'windows' | 'unix' {
  const { userAgent, maxTouchPoints } = navigator;
  // Safari on an iPad identifies itself as a Mac.
  const isTablet = userAgent.includes('Macintosh') && maxTouchPoints > 1;
  if (isTablet || /Android|iPhone|iPad|Mobile/.test(userAgent)) return 'phone';
  return userAgent.includes('Windows') ? 'windows' : 'unix';
}

/** Offers the kit as a file, and shows the commands that install it. */
export function presentKit(
  { name, files, setupFiles, access, signInBy }: Kit,
  { privateKey, publicKey }: KeyPair,
): HTMLAnchorElement {
  const { cluster = '', suffix = '' } = requireElement('#done').dataset;
  // The same name as `kitFolderName`.
  const folder = `${cluster}-${name}-${suffix}`;
  // A browser renames a download whose name is taken, and the commands would then unpack the earlier one.
  const keyId = publicKey
    .replace(/-----.*|[^a-z\d]/gi, '')
    .slice(-6)
    .toLowerCase();
  const archive = `${folder}-${keyId}`;
  const download = { name, folder, archive };
  const setup = Object.entries(setupFiles).map(([file, text]) => [
    file,
    file === '.setup.ps1' ? withSetupFolders(text, download) : text,
  ]);
  // The scripts come last, so that a partly unpacked folder lacks them and can't be installed.
  const all = Object.entries<string>({
    ...files,
    [`${name}.env`]: addKitLookup(files[`${name}.env`] ?? ''),
    [`${name}.key`]: privateKey,
    ...Object.fromEntries(setup),
  });
  // Marks the entries as Unix files with mode 0600, so that only their user can read them.
  const options = { os: 3, attrs: 0o100600 << 16 };
  const zipped = zipSync(
    Object.fromEntries(all.map(([file, text]) => [`${archive}/${file}`, [strToU8(text), options]])),
  );
  const link = requireElement<HTMLAnchorElement>('[data-file]');
  link.download = `${archive}.zip`;
  link.textContent = link.download;
  link.href = URL.createObjectURL(new Blob([zipped as Uint8Array<ArrayBuffer>], { type: 'application/zip' }));
  for (const [shell, lines] of Object.entries(installLines(download))) setElementText(`[data-lines=${shell}]`, lines);
  for (const [shell, line] of Object.entries(loadLines(download))) setElementText(`[data-load=${shell}]`, line);
  setListItems('[data-granted]', access);
  for (const part of document.querySelectorAll<HTMLElement>('[data-renewed]')) part.hidden = signInBy !== undefined;
  requireElement('[data-not-renewed]').hidden = signInBy === undefined;
  setElementText('[data-sign-in-by]', signInBy ?? '');
  requireElement<HTMLDetailsElement>(deviceKind() === 'windows' ? '#powershell' : '#sh').open = true;
  return link;
}
