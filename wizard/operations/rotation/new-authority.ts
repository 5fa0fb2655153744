import { join } from 'node:path';
import { authorityState, createAuthority, openAuthority } from '#pki';
import { authorityArtifact } from '../../artifacts/desired.js';
import { WizardError } from '../../errors.js';
import type { Plan } from '../../plan/plan.js';
import { commonNameLengthMax } from '../../plan/rules.js';
import type { PassphraseSource } from '../../workspace/authority.js';
import { nextPkiFolder, pkiFolder } from '../../workspace/layout.js';

interface NewAuthorityOptions {
  readonly plan: Plan;
  readonly dir: string;
  readonly now: () => Date;
  readonly passphrases: PassphraseSource;
}

/** The signing CA, and what the plan wants of its successor. @throws WizardError `rotation` if quorate cannot create one · PkiError */
export async function requireRotatableCa({ plan, dir }: Pick<NewAuthorityOptions, 'plan' | 'dir'>) {
  const existing = await authorityState(join(dir, pkiFolder));
  if (existing.state === 'absent') {
    throw new WizardError('rotation', `${dir} has no CA`, { dir, hint: 'quorate apply creates one' });
  }
  if (existing.state !== 'whole') throw existing.error;
  const { root, ...wanted } = authorityArtifact(plan);
  if (root === 'elsewhere') throw offlineRoot();
  if (wanted.key !== undefined && wanted.key === existing.keyUri) throw sameKey(wanted.key);
  return { existing, wanted, root };
}

/** Creates the new CA, with the passphrase of the present one. @returns its name */
export async function createNextAuthority(options: NewAuthorityOptions): Promise<string> {
  const { dir, now, passphrases } = options;
  const { existing, wanted, root: wantedRoot } = await requireRotatableCa(options);
  const [above] = existing.issuers;
  const commonName = nextCaName(existing.certificate.commonName);
  const root = wantedRoot && { ...wantedRoot, commonName: nextCaName(above?.commonName ?? wantedRoot.commonName) };
  const { keyType, days, permitted, key } = wanted;
  const next = { folder: join(dir, nextPkiFolder), commonName, keyType, days, root, permitted, now: now() };
  // The PIN of a token can't be reused as the passphrase of a file.
  const passphrase = () =>
    existing.keyUri === undefined ? passphraseOf(join(dir, pkiFolder), passphrases) : passphrases.forNew();
  const created = await (key === undefined
    ? createAuthority({ ...next, passphrase: await passphrase() })
    : passphrases.open((pin) => createAuthority({ ...next, token: { uri: key, pin } })));
  await created.close();
  return commonName;
}

/** The passphrase of the present CA key. */
const passphraseOf = (folder: string, passphrases: PassphraseSource): Promise<string | undefined> =>
  passphrases.open(async (passphrase) => {
    await (await openAuthority(folder, passphrase)).close();
    return passphrase;
  });

/** `demo CA` -> `demo CA 2` -> `demo CA 3` */
export function nextCaName(name: string): string {
  const [, stem = name, number = '1'] = /^(.*) (\d{1,6})$/.exec(name) ?? [];
  const end = ` ${Number(number) + 1}`;
  return (
    [...stem]
      .slice(0, commonNameLengthMax - end.length)
      .join('')
      .trimEnd() + end
  );
}

function sameKey(uri: string): WizardError {
  const hint = 'set pki.key in the plan to another object on the token, for the new key';
  return new WizardError('rotation', `the new CA needs another key than the present one, ${uri}`, { uri, hint });
}

function offlineRoot(): WizardError {
  const hint =
    'create a new one with quorate cert ca-request, have it signed, and install it with quorate cert ca-install';
  return new WizardError('rotation', "the CA is signed by an offline root CA, so it can't be replaced automatically", {
    hint,
  });
}
