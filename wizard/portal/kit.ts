import { type Interval, keyFromLatin1 } from '#cluster';
import { type Kit, kitEnvironment, kitPowerShell, kitReadme, quoteShellIfNeeded, templateFile } from '#templates';
import type { EffectivePermissions } from '../access/rights.js';
import { formatPermissions } from '../access/words.js';
import { portalLink } from './contact.js';
import type { PortalFiles } from './files.js';

/** A user with a new certificate. */
interface Holder {
  readonly name: string;
  readonly isRoot: boolean;
  readonly rights: EffectivePermissions;
  readonly renews: boolean;
}

const isPrefix = ({ from, to }: Interval): boolean => to !== `${from}\0`;

/** A key that the user may write, or else read, for the first command. */
export function exampleForPermissions({ read, write }: EffectivePermissions): Kit['example'] {
  const typable = ({ from }: Interval): boolean => !/\p{C}/u.test(from);
  const [written, shown] = [write.find(typable), read.find(typable)];
  const interval = written ?? shown;
  if (interval === undefined) return undefined;
  const key = keyFromLatin1(interval.from).toString() + (isPrefix(interval) ? 'hello' : '');
  return { key, readable: shown !== undefined, writable: written !== undefined };
}

/** `read and write keys that begin with /app/` */
export const describePermissions = (rights: EffectivePermissions): readonly string[] =>
  formatPermissions(rights).map((line) =>
    line.replace(/^readwrite /, 'read and write ').replace(/ prefix /, ' keys that begin with '),
  );

function commandOf(example: Kit['example']): string {
  if (example === undefined) return 'etcdctl endpoint health';
  const key = quoteShellIfNeeded(example.key);
  return example.writable ? `etcdctl put ${key} world` : `etcdctl get ${key}`;
}

/** The texts of a client kit that works in the folder where it is unpacked. Without the key, which only its user has. */
export function renderKitFiles(
  { settings, contact, signingKey }: PortalFiles,
  { name, isRoot, rights, renews }: Holder,
) {
  const example = isRoot ? undefined : exampleForPermissions(rights);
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
    permissions: describePermissions(rights),
    isRoot,
    ...(example === undefined ? {} : { example }),
  };
  const renewal = { 'portal.pub': signingKey.publicKey, ...renewalScripts() };
  const texts = {
    ...(renews && renewal),
    'portal.url': `${portalLink(contact, '/')}\n`,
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
