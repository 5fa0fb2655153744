// One CA may sign the certificates of servers, and another those of clients. A program's CA file is for the other side.

import { type Finding, Inventory, isRoot, isSignedBy, readCertificates } from '#pki';

/** The file, beside a certificate, with the CA that has signed it; the certificate itself if it is self-signed. */
export async function findIssuerFile(certificate: string): Promise<string | undefined> {
  const inventory = await Inventory.scan([certificate]);
  const [file] = inventory.files;
  const [leaf] = file?.certificates ?? [];
  return leaf !== undefined && isRoot(leaf) ? certificate : file && inventory.authorityOf(file)?.path;
}

/** The same, unless that CA is an intermediate of one in `trusted`. */
export async function findSeparateCa(certificate: string, trusted: string): Promise<string | undefined> {
  const issuer = await findIssuerFile(certificate);
  if (issuer === undefined) return undefined;
  const anchors = await readCertificates(trusted);
  const isIntermediate = (await readCertificates(issuer)).some((each) =>
    anchors.some((anchor) => isSignedBy(each, anchor)),
  );
  return isIntermediate ? undefined : issuer;
}

/** Without the issuer's certificate, a missing intermediate CA looks the same as a separate CA. */
export const withOpenIssuer = (finding: Finding, trusted: string): Finding =>
  finding.code === 'chain-incomplete'
    ? {
        ...finding,
        hint: `if its issuer is an intermediate CA, append that certificate to ${finding.path}; if it is a separate CA, keep ${trusted}, and put that CA's certificate beside ${finding.path} to have it checked`,
      }
    : finding;
