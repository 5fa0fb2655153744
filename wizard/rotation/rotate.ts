import { join } from 'node:path';
import { authorityState, createAuthority, openAuthority } from '#pki';
import { apply } from '../apply/apply.js';
import { desiredArtifacts } from '../artifacts/desired.js';
import type { PassphraseSource } from '../dir/authority.js';
import { droppedPkiFolder, nextPkiFolder, oldPkiFolder, pkiFolder, retiredFolder } from '../dir/layout.js';
import { aloneIn } from '../dir/lock.js';
import { exchange, move, settleExchange, stageOf } from '../dir/rotation-stage.js';
import { WizardError } from '../errors.js';
import { commonNameLengthMax } from '../plan/rules.js';
import { type Following, isDown, untilFollowed } from './members.js';
import { carryRevocations } from './old-certificates.js';
import { admits, presents, probeOf } from './probe.js';

interface RotateOptions extends Following {
  readonly now: () => Date;
  readonly passphrases: PassphraseSource;
  /** Stop trusting the old CA. Ignored in the run that creates the new client kits, which users don't have yet. */
  readonly finish: boolean;
  readonly say: (text: string) => void;
}

/**
 * Replaces the CA. First everyone trusts both CAs, then the new one signs every certificate of the plan, and with `finish` the old one
 * is no longer trusted. Each stage is verified on the running members before the next one begins. If the run is killed, the next one
 * continues.
 *
 * @returns whether the replacement is complete
 * @throws WizardError `rotation` if members did not load new files, `busy`, `cancelled` · PkiError
 */
export const rotate = (options: RotateOptions): Promise<boolean> =>
  aloneIn(options.dir, options, () => takeStages(options));

async function takeStages(options: RotateOptions): Promise<boolean> {
  const { dir, finish } = options;
  await settleExchange(dir);
  const begun = await stageOf(dir);
  if (begun === 'none') {
    if (finish) return nothingToFinish(options);
    await begin(options);
  }
  if ((await stageOf(dir)) === 'both-trusted') {
    const why = await invalidity(options, pkiFolder);
    await (why === undefined ? trustBoth(options) : replaceInvalid(options, why));
  }
  if ((await stageOf(dir)) === 'leaves-replaced') {
    const isValid = (await invalidity(options, oldPkiFolder)) === undefined;
    await replaceLeaves(options, isValid);
    if (isValid && (!finish || begun !== 'leaves-replaced')) return false;
    await move(dir, oldPkiFolder, droppedPkiFolder);
  }
  await dropOld(options, (await invalidity(options, droppedPkiFolder)) === undefined);
  return true;
}

/**
 * Why all certificates of a CA are rejected now: it or one above it has expired, or was created while the clock was ahead.
 * Undefined if they are not.
 */
async function invalidity({ dir, now }: RotateOptions, folder: string): Promise<string | undefined> {
  const found = await authorityState(join(dir, folder));
  if (found.state !== 'whole') return undefined;
  const all = [found.certificate, ...found.issuers];
  if (all.some(({ notAfter }) => notAfter <= now())) return 'has expired';
  return all.some(({ notBefore }) => notBefore > now()) ? 'is not valid yet' : undefined;
}

/** Replaces an invalid CA in one step, because no connection works. */
async function replaceInvalid(options: RotateOptions, why: string): Promise<void> {
  const { plan, dir, passphrases, now, say } = options;
  if (plan.cluster.run === 'local' && !(await isDown(plan, dir))) {
    const what = `the CA ${why}: it can only be replaced while all members are stopped`;
    throw new WizardError('rotation', what, { hint: 'quorate down, then run the same command again' });
  }
  say(`the old CA ${why}: replacing it in one step`);
  await carryRevocations(dir, passphrases, now());
  await exchange(dir);
}

/** Does nothing if --finish is repeated, instead of replacing the CA once more. */
function nothingToFinish({ say }: RotateOptions): true {
  say('the CA is not being replaced; quorate cert rotate-ca starts that');
  return true;
}

/** Creates the new CA, with the passphrase of the present one. */
async function begin({ plan, dir, now, passphrases, say }: RotateOptions): Promise<void> {
  const existing = await authorityState(join(dir, pkiFolder));
  if (existing.state === 'absent') {
    throw new WizardError('rotation', `${dir} has no CA`, { dir, hint: 'quorate apply creates one' });
  }
  if (existing.state !== 'whole') throw existing.error;
  const artifact = desiredArtifacts(plan, dir).find(({ kind }) => kind === 'authority');
  if (artifact?.kind !== 'authority' || artifact.root === 'elsewhere') throw notOurs();
  if (artifact.key !== undefined && artifact.key === existing.keyUri) throw sameKey(artifact.key);
  const [above] = existing.issuers;
  const commonName = nextName(existing.certificate.commonName);
  const root =
    artifact.root === undefined
      ? undefined
      : { ...artifact.root, commonName: nextName(above?.commonName ?? artifact.root.commonName) };
  const { keyType, days, permitted } = artifact;
  const folder = join(dir, nextPkiFolder);
  const next = { folder, commonName, keyType, days, root, permitted, now: now() };
  const { key } = artifact;
  // The PIN of a token can't be reused as the passphrase of a file.
  const passphrase = () =>
    existing.keyUri === undefined ? passphraseOf(join(dir, pkiFolder), passphrases) : passphrases.forNew();
  const made = await (key === undefined
    ? createAuthority({ ...next, passphrase: await passphrase() })
    : passphrases.open((pin) => createAuthority({ ...next, token: { uri: key, pin } })));
  await made.close();
  say(`created the new CA ${commonName}`);
}

/** The passphrase of the present CA key. */
const passphraseOf = (folder: string, passphrases: PassphraseSource): Promise<string | undefined> =>
  passphrases.open(async (passphrase) => {
    await (await openAuthority(folder, passphrase)).close();
    return passphrase;
  });

/** `demo CA` -> `demo CA 2` -> `demo CA 3` */
export function nextName(name: string): string {
  const [, stem = name, number = '1'] = /^(.*) (\d{1,6})$/.exec(name) ?? [];
  const end = ` ${Number(number) + 1}`;
  return (
    [...stem]
      .slice(0, commonNameLengthMax - end.length)
      .join('')
      .trimEnd() + end
  );
}

const follow = ({ plan, dir, now, passphrases, signal, say, progress }: RotateOptions) =>
  apply({
    plan,
    dir,
    now,
    passphrases,
    signal,
    say,
    progress: (done, all) => progress(`[${done}/${all}] files`),
  });

async function trustBoth(options: RotateOptions): Promise<void> {
  const { dir, passphrases, now, signal, say } = options;
  await follow(options);
  if (!(await isDown(options.plan, dir))) {
    const probes = await Promise.all([pkiFolder, nextPkiFolder].map((folder) => probeOf(options, folder, now())));
    await untilFollowed(options, true, async (member) =>
      (await Promise.all(probes.map((probe) => admits(member, probe, signal)))).every(Boolean),
    );
  }
  say('both CAs are trusted');
  await carryRevocations(dir, passphrases, now());
  await exchange(dir);
}

async function replaceLeaves(options: RotateOptions, waits: boolean): Promise<void> {
  const { dir, now, signal, say } = options;
  const steps = await follow(options);
  if (waits && !(await isDown(options.plan, dir))) {
    const authority = await authorityState(join(dir, pkiFolder));
    if (authority.state !== 'whole') throw authority.state === 'absent' ? notOurs() : authority.error;
    const probe = await probeOf(options, pkiFolder, now());
    await untilFollowed(options, false, (member) => presents(member, authority.certificate.pem, probe, signal));
  }
  const replaced = steps.filter(({ artifact: { kind } }) => kind === 'key-pair' || kind === 'certificate').length;
  say(`the new CA has signed all certificates of the plan${replaced > 0 ? ` (${replaced} replaced)` : ''}`);
}

async function dropOld(options: RotateOptions, waits: boolean): Promise<void> {
  const { dir, now, signal, say } = options;
  const folder = join(dir, droppedPkiFolder);
  await follow(options);
  if (waits && !(await isDown(options.plan, dir))) {
    const [before, after] = await Promise.all(
      [droppedPkiFolder, pkiFolder].map((each) => probeOf(options, each, now())),
    );
    await untilFollowed(options, true, async (member) => {
      const [old, next] = await Promise.all([before, after].map((probe) => probe && admits(member, probe, signal)));
      return old === false && next === true;
    });
  }
  const retired = await authorityState(folder);
  const serial = retired.state === 'whole' ? retired.certificate.serial : 'unknown';
  await move(dir, droppedPkiFolder, retiredFolder(serial));
  say(`the old CA is no longer trusted; it was moved to ${retiredFolder(serial)}, where you can delete its key`);
}

function sameKey(uri: string): WizardError {
  const hint = 'set pki.key in the plan to another object on the token, for the new key';
  return new WizardError('rotation', `the new CA needs another key than the present one, ${uri}`, { uri, hint });
}

function notOurs(): WizardError {
  const hint =
    'create a new one with quorate cert ca-request, have it signed, and install it with quorate cert ca-install';
  return new WizardError('rotation', "the CA is signed by an offline root CA, so it can't be replaced automatically", {
    hint,
  });
}
