// Names as people type them, or paste them from openssl's output and from URLs.

/** `DNS:a.example.org, IP:10.0.0.1` -> both names. */
const split = (text: string): string[] =>
  text
    .replace(/(^|[\s,])(DNS|IP|IP Address|email|URI)(\.\d+)?\s*[:=]\s*/gi, '$1')
    .split(/[\s,]+/)
    .filter((name) => name !== '');

/** `https://[::1]:2379/` -> `::1` */
export function extractHost(text: string): string {
  const address = text.replace(/^[a-z]+:\/\/([^/]*)\/?$/i, '$1');
  return /^\[(.*)\](?::\d+)?$/.exec(address)?.[1] ?? address.replace(/^([^:]*):\d+$/, '$1');
}

/** @param allowsUris - whether the profile has URIs among its names; otherwise a URL stands for its host */
export const parseAltNames = (texts: readonly string[], allowsUris: boolean): string[] =>
  texts
    .flatMap((text) => (text === '' ? [text] : split(text)))
    .map((name) => (allowsUris && name.includes('://') ? name : extractHost(name)));

/** As mkcert names its files. */
export const toSafeFileName = (name: string): string => name.replace('*', '_wildcard').replaceAll(':', '_');
