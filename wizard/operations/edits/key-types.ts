// Finds edits of `keyType`. An apply never replaces a key, so they need a CA rotation or `cert renew --new-key`.

import { join } from 'node:path';
import { authorityState, certificateKeyType, type KeyType, readCertificates } from '#pki';
import { hasOwnRoot } from '../../certificates/ca-checks.ts';
import { withDirLedgers } from '../../dir/authority.ts';
import { kitFiles, memberFiles, memberFolder, pkiFolder } from '../../dir/layout.ts';
import { readRotationStage } from '../../dir/rotation-stage.ts';
import type { Workspace } from '../../members/workspace.ts';
import { worksWithKey } from '../../plan/cipher-suites.ts';
import { kitUsersOf, type Plan } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { command, renderCommand } from '../../util/errors/hints.ts';
import type { Change } from './change.ts';
import { manualChange, refusedChange } from './change.ts';

/** With more names than this, the hint renews all certificates instead of listing the names. */
const maxNamed = 10;

interface PlannedKey {
  /** The name of the member or user that owns the key. */
  readonly name: string;
  readonly certificatePath: string;
  readonly planned: KeyType;
}

interface OutdatedKey extends PlannedKey {
  readonly present: KeyType;
  readonly serial: string;
}

const memberKeys = ({ members, pki }: Plan): PlannedKey[] =>
  members.flatMap(({ name, keyType = pki.keyType }) =>
    [memberFiles.serverCertificate, memberFiles.peerCertificate].map((file) => ({
      name,
      certificatePath: join(memberFolder(name), file),
      planned: keyType,
    })),
  );

const userKeys = (plan: Plan): PlannedKey[] =>
  kitUsersOf(plan)
    .filter(({ key }) => key === undefined)
    .map(({ name, keyType = plan.pki.keyType }) => ({
      name,
      certificatePath: kitFiles(name).certificate,
      planned: keyType,
    }));

/**
 * Finds the keys whose type differs from the plan. It omits revoked certificates, because renewing one by name would
 * restore its access.
 */
async function findOutdatedKeys(dir: string, keys: readonly PlannedKey[]): Promise<readonly OutdatedKey[]> {
  const found = await mapConcurrent(keys, async (key) => {
    const [certificate] = await readCertificates(join(dir, key.certificatePath)).catch(() => []);
    if (certificate === undefined) return [];
    const present = certificateKeyType(certificate);
    return present === undefined || present === key.planned ? [] : [{ ...key, present, serial: certificate.serial }];
  });
  const outdated = found.flat();
  if (outdated.length === 0) return [];
  return withDirLedgers({ dir }, (ledgers) =>
    outdated.filter(({ serial }) => !ledgers.some((ledger) => ledger.revocationOf(serial))),
  );
}

function describeKeys(keys: readonly OutdatedKey[]): { readonly owners: string; readonly renewal: string } {
  const names = [...new Set(keys.map(({ name }) => name))];
  const isShort = names.length <= maxNamed;
  return {
    owners: isShort ? names.join(', ') : `${names.length} members and users`,
    renewal: renderCommand(['cert', 'renew', ...(isShort ? names : ['--all']), '--new-key']),
  };
}

/**
 * Refuses cipher suites if none works with a member's current key. Plan validation compares the suites only with the
 * planned key types.
 */
function findUnusableSuites({ cluster: { cipherSuites } }: Plan, ofMembers: readonly OutdatedKey[]): Change[] {
  const unusable = ofMembers.filter(({ present }) => cipherSuites?.every((suite) => !worksWithKey(suite, present)));
  if (unusable.length === 0) return [];
  const { owners, renewal } = describeKeys(unusable);
  const hint = `apply suites for both key types first, then replace the keys: ${renewal}`;
  return [refusedChange('cluster.cipherSuites', `none works with the present keys of ${owners}`, hint)];
}

/**
 * Returns a change if the CA's key type differs from the plan. An imported CA is skipped, because its issuer chose its
 * key type.
 */
async function findOutdatedCa({ pki }: Plan, dir: string): Promise<Change | undefined> {
  const ca = await authorityState(join(dir, pkiFolder));
  const present = ca.state === 'whole' && (await hasOwnRoot(dir, ca)) ? certificateKeyType(ca.certificate) : undefined;
  if (present === undefined || present === pki.keyType) return undefined;
  const token = pki.key === undefined ? '' : 'set pki.key to a new key, then ';
  const hint = `to replace the CA and the keys below it: ${token}${command('cert rotate-ca')}`;
  return manualChange('plan', 'pki.keyType', `the present CA has a key of type ${present}`, hint);
}

export async function listKeyTypeChanges({ plan, dir, runtime }: Workspace): Promise<readonly Change[]> {
  // The keys of an adopted cluster were not created from the plan.
  if (!runtime.layout.hasMemberFiles) return [];
  const ofMembers = await findOutdatedKeys(dir, memberKeys(plan));
  const refused = findUnusableSuites(plan, ofMembers);
  // A CA rotation is in progress, and will replace the keys that have the wrong type.
  if ((await readRotationStage(dir)) !== 'none') return refused;
  const ofCa = await findOutdatedCa(plan, dir);
  if (ofCa !== undefined) return [...refused, ofCa];
  const outdated = [...ofMembers, ...(await findOutdatedKeys(dir, userKeys(plan)))];
  if (outdated.length === 0) return [];
  const { owners, renewal } = describeKeys(outdated);
  const hint = `to replace them: ${renewal}`;
  return [...refused, manualChange('plan', 'keyType', `the keys of ${owners} have another type`, hint)];
}
