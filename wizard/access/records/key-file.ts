// The key file of the portal's CA. While a CA rotation changes the key type, the file has the new key followed by the
// outgoing key and its certificate, so that kits which still use the old type can renew. Keeping them in one file means
// that they are replaced and delivered together.

export interface PortalKeyFile {
  readonly keyPem: string;
  readonly outgoing?: { readonly keyPem: string; readonly chainPem: string } | undefined;
}

export function parsePortalKeyFile(text: string): PortalKeyFile {
  const [keyPem = text, outgoingKey, ...chain] = text.match(/-----BEGIN .*?-----END [^-]+-----\r?\n?/gs) ?? [];
  if (outgoingKey === undefined || chain.length === 0) return { keyPem: text };
  return { keyPem, outgoing: { keyPem: outgoingKey, chainPem: chain.join('') } };
}

export const formatPortalKeyFile = ({ keyPem, outgoing }: PortalKeyFile): string =>
  keyPem + (outgoing === undefined ? '' : outgoing.keyPem + outgoing.chainPem);
