// The settings with which applications connect to a cluster.

import { Document, isScalar, visit } from 'yaml';
import { markdownCode, quoteShell, quoteShellIfNeeded } from './quoting.ts';

export interface ApplicationConnection {
  /** `https://HOST:PORT` */
  readonly endpoints: readonly string[];
  /** Paths. */
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  /** Where the application keeps its keys, unless that is its default. */
  readonly prefix?: string | undefined;
  /** Only if it signs in with a password. */
  readonly username?: string | undefined;
  /** Whether CoreDNS passes unknown names to its next plugin. The default is true. */
  readonly fallthrough?: boolean | undefined;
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

const passwordPlaceholder = 'PASSWORD';

const loginOf = ({ username }: ApplicationConnection): object =>
  username === undefined ? {} : { username, password: passwordPlaceholder };

/** For patroni.yml. */
export function patroniSettings(connection: ApplicationConnection): string {
  const { endpoints, ca, certificate, key, prefix } = connection;
  const tls = { protocol: 'https', cacert: ca, cert: certificate, key };
  return toYaml({ namespace: prefix, etcd3: { hosts: addressesOf(endpoints), ...tls, ...loginOf(connection) } });
}

/** In a Corefile, a backslash escapes only a quotation mark. */
const corefileWord = (text: string): string => (/[\s"#{}]/.test(text) ? `"${text.replaceAll('"', '\\"')}"` : text);

/** For a server block of the Corefile. */
export function corednsSettings(connection: ApplicationConnection): string {
  const { endpoints, ca, certificate, key, prefix, username, fallthrough = true } = connection;
  const directives = [
    ...(prefix === undefined ? [] : [['path', prefix]]),
    ['endpoint', ...endpoints],
    ['tls', certificate, key, ca],
    ...(username === undefined ? [] : [['credentials', username, passwordPlaceholder]]),
  ];
  const lines = directives.map((words) => `  ${words.map(corefileWord).join(' ')}\n`);
  if (fallthrough)
    lines.push('  fallthrough # delete this line unless a later plugin, such as forward, resolves other names\n');
  return `etcd {\n${lines.join('')}}\n`;
}

/** For traefik.yml. */
export function traefikSettings(connection: ApplicationConnection): string {
  const { endpoints, ca, certificate, key, prefix } = connection;
  const tls = { ca, cert: certificate, key };
  return toYaml({
    providers: { etcd: { rootKey: prefix, endpoints: addressesOf(endpoints), tls, ...loginOf(connection) } },
  });
}

/** The values that any client of the HTTP gateway needs. */
export function httpSettings(connection: ApplicationConnection): string {
  const { endpoints, ca, certificate, key } = connection;
  return toYaml({ endpoints, ca, cert: certificate, key, ...loginOf(connection) });
}

/** Replaces the password or its placeholder, if the settings have one. */
export const withSettingsPassword = (settings: string, password: string): string =>
  settings
    .replace(/(?<=\n *password: )[^\n]*/, () => JSON.stringify(password))
    .replace(/(?<=\n +credentials \S+ )[^\n]*/, () => corefileWord(password));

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
  // The `install` of uutils applies the umask to the folders that it creates, which may lock the application out.
  const createFolder = quoteShell(`umask 022 && mkdir -p ${destination}`);
  return `## Connect ${title}

Copy this folder to each machine that runs ${title}. In the copy, run these commands to install the certificates and the key.
If ${title} does not run as ${markdownCode(account)}, change the account after ${markdownCode('-o')}:

    sudo sh -c ${createFolder}
    sudo install -m 600 -o ${account} -t ${destination} ${sources.join(' ')}

Then add the settings in ${markdownCode(file)} to ${target}. If you install the files elsewhere, change the paths in those settings.
After a renewal, install the new files and restart ${title}.
${note === undefined ? '' : `\n${note}\n`}`;
}
