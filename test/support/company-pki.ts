import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Forbids localhost, ::1, short names and the default name of peers. */
export const corpConstraints = 'permitted;DNS:corp.example,permitted;IP:127.0.0.0/255.0.0.0';

interface CaOptions {
  /** In openssl's syntax; empty for none. */
  readonly constraints?: string;
  readonly pathLength?: number;
  readonly days?: number;
  readonly serial?: number;
  readonly issuer?: string;
  readonly commonName?: string;
}

const newKey = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';

/** A root and its intermediate CAs, created by openssl. As with Windows CAs, intermediates share a name by default. */
export class CompanyPki {
  readonly folder: string;

  /** Reuses the root in the folder, if there is one. */
  constructor(folder: string) {
    this.folder = folder;
    mkdirSync(folder, { recursive: true });
    if (!existsSync(this.path('root.crt')))
      this.openssl(`req -x509 ${newKey} -keyout root.key -out root.crt -days 3650 -subj /CN=Corp-Root`);
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  openssl(words: string): string {
    return execFileSync('openssl', words.split(' '), { cwd: this.folder, encoding: 'utf8', stdio: 'pipe' });
  }

  /**
   * Writes NAME.crt and NAME.key.
   * @returns the options of `cert rotate-ca` for them
   */
  issue(name: string, options: CaOptions = {}): string[] {
    const { commonName = 'Corp-Issuing' } = options;
    this.openssl(`req -new ${newKey} -keyout ${name}.key -out ${name}.csr -subj /O=Corp/CN=${commonName}`);
    return [
      '--cert',
      this.sign(`${name}.csr`, name, options),
      '--key',
      this.path(`${name}.key`),
      '--root',
      this.path('root.crt'),
    ];
  }

  /** @returns the path of NAME.crt */
  sign(
    csr: string,
    name: string,
    { constraints = corpConstraints, pathLength = 1, days = 1825, serial, issuer = 'root' }: CaOptions = {},
  ): string {
    const extensions = [
      `basicConstraints=critical,CA:TRUE,pathlen:${pathLength}`,
      'keyUsage=critical,keyCertSign,cRLSign',
      'extendedKeyUsage=serverAuth,clientAuth',
      constraints && `nameConstraints=critical,${constraints}`,
    ];
    writeFileSync(this.path('ca.ext'), extensions.join('\n'));
    const signer = `-CA ${issuer}.crt -CAkey ${issuer}.key${serial === undefined ? '' : ` -set_serial ${serial}`}`;
    this.openssl(`x509 -req -in ${csr} ${signer} -days ${days} -extfile ca.ext -out ${name}.crt`);
    return this.path(`${name}.crt`);
  }
}
