import { type Interval, keyBytes } from '#cluster';
import { type Kit, kitEnvironment, kitPowerShell, kitReadme, shellArgument, templateFile } from '#templates';
import type { Rights } from '../access/rights.js';
import { rightsLines } from '../access/words.js';
import { linkTo } from './contact.js';
import type { PortalFiles } from './files.js';

/** A user with a new certificate. */
interface Holder {
  readonly name: string;
  readonly isRoot: boolean;
  readonly rights: Rights;
  readonly renews: boolean;
}

const isPrefix = ({ from, to }: Interval): boolean => to !== `${from}\0`;

/** A key that the user may write, or else read, for the first command. */
export function exampleOf({ read, write }: Rights): Kit['example'] {
  const typable = ({ from }: Interval): boolean => !/\p{C}/u.test(from);
  const [written, shown] = [write.find(typable), read.find(typable)];
  const interval = written ?? shown;
  if (interval === undefined) return undefined;
  const key = keyBytes(interval.from).toString() + (isPrefix(interval) ? 'hello' : '');
  return { key, readable: shown !== undefined, writable: written !== undefined };
}

/** `read and write keys that begin with /app/` */
export const accessWords = (rights: Rights): readonly string[] =>
  rightsLines(rights).map((line) =>
    line.replace(/^readwrite /, 'read and write ').replace(/ prefix /, ' keys that begin with '),
  );

function commandOf(example: Kit['example']): string {
  if (example === undefined) return 'etcdctl endpoint health';
  const key = shellArgument(example.key);
  return example.writable ? `etcdctl put ${key} world` : `etcdctl get ${key}`;
}

/** The texts of a client kit that works in the folder where it is unpacked. Without the key, which only its user has. */
export function kitTexts({ settings, contact, signingKey }: PortalFiles, { name, isRoot, rights, renews }: Holder) {
  const example = isRoot ? undefined : exampleOf(rights);
  const kit: Kit = {
    user: name,
    cluster: settings.cluster,
    endpoints: settings.endpoints,
    caFile: 'ca.crt',
    certificateFile: `${name}.crt`,
    keyFile: `${name}.key`,
    environmentFile: `${name}.env`,
    keyIsElsewhere: false,
    renews,
    permissions: accessWords(rights),
    isRoot,
    ...(example === undefined ? {} : { example }),
  };
  const renewal = { 'portal.pub': signingKey.publicKey, ...renewalScripts() };
  const texts = {
    ...(renews && renewal),
    'portal.url': `${linkTo(contact, '/')}\n`,
    [`${name}.env`]: kitEnvironment(kit),
    [`${name}.ps1`]: kitPowerShell(kit),
    'README.md': kitReadme(kit),
  };
  return { texts, example: commandOf(example) };
}

export const renewalScripts = () => ({
  'renew.sh': templateFile('kit/renew.sh'),
  'renew-kit.ps1': templateFile('kit/renew-kit.ps1'),
});
