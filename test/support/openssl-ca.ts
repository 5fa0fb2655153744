import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const newKey = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';

/** A CA as tutorials create it with openssl: ca.crt and ca.key, with the certificates beside them. */
export class OpensslCa {
  readonly folder: string;

  constructor(folder: string, commonName = 'tutorial-ca') {
    this.folder = folder;
    mkdirSync(folder, { recursive: true });
    this.#openssl(`req -x509 ${newKey} -keyout ca.key -out ca.crt -days 3650 -subj /CN=${commonName}`);
    writeFileSync(this.path('index.txt'), '');
    writeFileSync(this.path('ca.cnf'), '[ca]\ndefault_ca=own\n[own]\ndatabase=index.txt\ndefault_md=sha256\n');
  }

  #openssl(words: string): void {
    execFileSync('openssl', words.split(' '), { cwd: this.folder, stdio: 'pipe' });
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /**
   * Writes NAME.crt and NAME.key: for a member if it has `names`, otherwise for a client.
   * @returns its serial number
   */
  issue(name: string, { names = '', days = 365 } = {}): string {
    const forServers = names === '' ? '' : `,serverAuth\nsubjectAltName=${names}`;
    writeFileSync(this.path('leaf.ext'), `extendedKeyUsage=clientAuth${forServers}\n`);
    this.#openssl(`req ${newKey} -subj /CN=${name} -keyout ${name}.key -out leaf.csr`);
    this.#openssl(`x509 -req -in leaf.csr -CA ca.crt -CAkey ca.key -days ${days} -extfile leaf.ext -out ${name}.crt`);
    return new X509Certificate(readFileSync(this.path(`${name}.crt`))).serialNumber;
  }

  /** @param list - the path of the revocation list to write */
  revoke(name: string, list: string): void {
    const ca = 'ca -config ca.cnf -cert ca.crt -keyfile ca.key';
    this.#openssl(`${ca} -revoke ${name}.crt -crl_reason keyCompromise`);
    this.#openssl(`${ca} -gencrl -crldays 30 -out ${list}`);
  }

  /** The TLS options of etcdctl, curl and quorate. */
  options(name: string): string[] {
    return ['--cacert', this.path('ca.crt'), '--cert', this.path(`${name}.crt`), '--key', this.path(`${name}.key`)];
  }
}
