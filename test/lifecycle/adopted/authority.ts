import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execute } from '../processes.ts';

const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];

export const extensions = {
  ca: 'basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign,cRLSign\n',
  server: 'extendedKeyUsage=serverAuth,clientAuth\nsubjectAltName=DNS:localhost,IP:127.0.0.1\n',
  client: 'extendedKeyUsage=clientAuth\n',
};

/** A CA that is run with openssl. Files are named by their path without the extension. */
export class Authority {
  readonly certificate: string;
  readonly key: string;
  readonly #folder: string;

  private constructor(folder: string) {
    this.#folder = folder;
    this.certificate = join(folder, 'ca.crt');
    this.key = join(folder, 'ca.key');
  }

  /** A root CA, unless it has a parent. */
  static async create(folder: string, commonName: string, parent?: Authority): Promise<Authority> {
    const authority = new Authority(folder);
    const subject = `/CN=${commonName}`;
    await mkdir(folder, { recursive: true });
    if (parent === undefined) {
      const files = ['-keyout', 'ca.key', '-out', 'ca.crt'];
      await authority.#openssl('req', '-x509', ...newKey, '-days', '3650', '-subj', subject, ...files);
    } else await parent.issue(join(folder, 'ca'), subject, extensions.ca, 1825);
    return authority;
  }

  async #openssl(...args: readonly string[]): Promise<void> {
    const { code, stderr } = await execute(['env', ['-C', this.#folder, 'openssl', ...args]]);
    if (code !== 0) throw new Error(`openssl ${args.join(' ')}: ${stderr}`);
  }

  /** Writes PATH.crt and PATH.key. One at a time. */
  async issue(path: string, subject: string, extensionLines: string, days = 365): Promise<void> {
    await writeFile(join(this.#folder, 'request.ext'), extensionLines);
    await this.#openssl('req', ...newKey, '-subj', subject, '-keyout', `${path}.key`, '-out', 'request.csr');
    const signer = ['-CA', 'ca.crt', '-CAkey', 'ca.key', '-CAcreateserial'];
    const content = ['-days', String(days), '-extfile', 'request.ext'];
    await this.#openssl('x509', '-req', '-in', 'request.csr', ...signer, ...content, '-out', `${path}.crt`);
  }

  /** Writes a CRL with this one certificate, as DER, which every version of etcd reads. */
  async revoke(path: string, list: string): Promise<void> {
    await writeFile(join(this.#folder, 'index.txt'), '');
    await writeFile(
      join(this.#folder, 'ca.cnf'),
      '[ca]\ndefault_ca=own\n[own]\ndatabase=index.txt\ndefault_md=sha256\n',
    );
    const ca = ['ca', '-config', 'ca.cnf', '-cert', 'ca.crt', '-keyfile', 'ca.key'];
    await this.#openssl(...ca, '-revoke', `${path}.crt`, '-crl_reason', 'keyCompromise');
    await this.#openssl(...ca, '-gencrl', '-crldays', '365', '-out', 'list.pem');
    await this.#openssl('crl', '-in', 'list.pem', '-outform', 'DER', '-out', list);
  }
}
