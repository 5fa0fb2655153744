// The settings with which applications connect to a cluster.

import { Document, isScalar, visit } from 'yaml';
import { markdownCode, quoteShellIfNeeded } from './quoting.js';

export interface ApplicationConnection {
  /** `https://HOST:PORT` */
  readonly endpoints: readonly string[];
  /** Paths. */
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

const addressesOf = (endpoints: readonly string[]): string[] => endpoints.map((url) => url.replace('https://', ''));

/** Lists take one line, so that the settings fit on a screen. */
function toYaml(value: object): string {
  const document = new Document(value, { version: '1.1' });
  visit(document, {
    Seq(_key, list) {
      list.flow = true;
      // Older parsers reject a colon in an unquoted item.
      for (const item of list.items) if (isScalar(item)) item.type = 'QUOTE_DOUBLE';
    },
  });
  return document.toString({ lineWidth: 0, directives: false, flowCollectionPadding: false });
}

/** For patroni.yml. Omits `use_proxies`, with which Patroni can't start while the first host is down. */
export const patroniSettings = ({ endpoints, ca, certificate, key }: ApplicationConnection, username: string): string =>
  toYaml({
    etcd3: {
      hosts: addressesOf(endpoints),
      protocol: 'https',
      cacert: ca,
      cert: certificate,
      key,
      username,
      password: 'PASSWORD',
    },
  });

/** Replaces the password or its placeholder, if the settings have one. */
export const withSettingsPassword = (settings: string, password: string): string =>
  settings.replace(/(?<=\n {2}password: )[^\n]*/, () => JSON.stringify(password));

/** For a server block of the Corefile. */
export function corednsSettings({ endpoints, ca, certificate, key }: ApplicationConnection): string {
  const files = [certificate, key, ca].map((path) => (/\s/.test(path) ? JSON.stringify(path) : path));
  return `etcd {\n  endpoint ${endpoints.join(' ')}\n  tls ${files.join(' ')}\n}\n`;
}

/** For traefik.yml. */
export const traefikSettings = ({ endpoints, ca, certificate, key }: ApplicationConnection): string =>
  toYaml({ providers: { etcd: { endpoints: addressesOf(endpoints), tls: { ca, cert: certificate, key } } } });

export interface ApplicationGuide {
  readonly title: string;
  /** The name of the settings in the kit. */
  readonly file: string;
  /** The application's own configuration. */
  readonly target: string;
  /** The files that the settings name, and the folder in which they expect them. */
  readonly files: readonly string[];
  readonly folder: string;
  /** The account that usually runs the application. */
  readonly account: string;
  readonly note?: string;
}

/** The first section of its kit's README. */
export function applicationGuide({ title, file, target, files, folder, account, note }: ApplicationGuide): string {
  const [destination, ...sources] = [folder, ...files].map(quoteShellIfNeeded);
  return `## ${title}

Copy this folder to each machine that runs ${title}. In the copy, run this command to install the certificates and the key.
If ${title} does not run as ${markdownCode(account)}, change the account after ${markdownCode('-o')}:

    sudo install -D -m 600 -o ${account} -t ${destination} ${sources.join(' ')}

Then add the settings in ${markdownCode(file)} to ${target}. If you install the files elsewhere, change the paths in those settings.
After a renewal, install the new files and restart ${title}.
${note === undefined ? '' : `\n${note}\n`}`;
}
