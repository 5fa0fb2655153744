import { createHash, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { readText } from '#pki';
import { portalFiles } from '../../dir/layout.ts';
import type { PortalSettings } from '../../plan/plan.ts';
import { portalUrl } from '../../plan/plan.ts';

/** The portal's address, and the hashes with which a client verifies it. */
export interface PortalEndpoint {
  /** `https://HOST:PORT`, followed by a path if the portal is behind a reverse proxy. It has no trailing slash. */
  readonly url: string;
  /**
   * The SHA-256 hash of the portal's public key, in base64url. Links carry it after `#`, which browsers don't send.
   * Undefined if the certificate is from a public CA or belongs to a reverse proxy.
   */
  readonly pin: string | undefined;
  /** The SHA-256 fingerprint of the portal's certificate, as browsers show it. */
  readonly fingerprint: string;
}

export const publicKeyPin = ({ publicKey }: X509Certificate): string =>
  createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('base64url');

/** The path of the portal's pages, without a slash at the end. */
export const basePathOf = ({ url }: Pick<PortalEndpoint, 'url'>): string => new URL(url).pathname.replace(/\/$/, '');

/**
 * Returns the portal's URL, with the pin and fingerprint of the certificate in `folder`.
 * @throws {@link PkiError} if the portal's certificate is missing.
 */
export async function readPortalEndpoint(folder: string, settings: PortalSettings): Promise<PortalEndpoint> {
  const certificate = new X509Certificate(await readText(join(folder, portalFiles.certificate)));
  const pin = (settings.certificate ?? settings.url) === undefined ? publicKeyPin(certificate) : undefined;
  return { url: portalUrl(settings), pin, fingerprint: certificate.fingerprint256 };
}

/** The URL of a portal page, with the pin by which `quorate` and `curl` verify the portal. */
export const portalLink = ({ url, pin }: PortalAddress, path: string): string =>
  url + path + (pin === undefined ? '' : `#${pin}`);

/** Where a portal is, and the public key that it must have. */
export type PortalAddress = Pick<PortalEndpoint, 'url' | 'pin'>;

/**
 * Parses `https://HOST:PORT/PATH/#PIN`, where port, path and pin are optional. Returns undefined for any other text.
 */
export function parsePortalAddress(text: string): PortalAddress | undefined {
  const [, url, pin] = /^(https:\/\/[\w.:[\]-]+(?:\/[\w.-]+)*)\/?(?:#([\w-]{43}))?$/.exec(text.trim()) ?? [];
  return url === undefined ? undefined : { url, pin };
}

/** Parses a link that ends in `/join/ID#PIN`, where the pin is optional. Returns undefined for any other text. */
export function parseInvitationLink(link: string): (PortalAddress & { readonly id: string }) | undefined {
  const target = parsePortalAddress(link);
  const [, url, id] = /^(.*)\/join\/([\w-]+)$/.exec(target?.url ?? '') ?? [];
  return url === undefined || id === undefined ? undefined : { url, id, pin: target?.pin };
}
