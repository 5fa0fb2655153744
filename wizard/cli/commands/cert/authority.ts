// The commands for CAs that were created elsewhere, or whose root is kept there.

import { join, resolve } from 'node:path';
import { authorityFiles, type Certificate, isTokenUri, openAuthorityKey, readBytes, readCertificates } from '#pki';
import { changeCaPassphrase, importCa, installCa, requestCa } from '../../../certificates/ca.js';
import { isDeployed } from '../../../deploy/deployed.js';
import { openAuthorityOf } from '../../../dir/authority.js';
import { pkiFolder } from '../../../dir/layout.js';
import { type Stage, stageOf } from '../../../dir/rotation-stage.js';
import { type ExitCode, exitCodes, WizardError } from '../../../errors.js';
import { type Plan, usersOf } from '../../../plan/plan.js';
import { outsidePlan } from '../../../rotation/old-certificates.js';
import { rotate } from '../../../rotation/rotate.js';
import { printable } from '../../../shown.js';
import { usage } from '../../../usage.js';
import { newPassphraseVariable } from '../../given-secrets.js';
import { askNew, newPassphraseOf } from '../../passphrases.js';
import { type Context, type Given, pathOf, textOf } from '../command.js';
import { checkPlanIsThere, readPlan } from '../plan-file.js';

const keySizeMax = 65_536;

/** `quorate cert ca-import` */
export async function caImport(context: Context, given: Given): Promise<void> {
  const { terminal, dir } = context;
  const folder = join(dir, pkiFolder);
  const certificates = await givenChain(given);
  const { key, passphrase } = await givenKey(String(given.key), context);
  const notes = await importCa(context, { certificates, key, passphrase });
  for (const note of notes) terminal.say(`note: ${note}`);
  const [{ commonName, notAfter }] = certificates;
  const certificate = join(folder, authorityFiles.certificate);
  if (given.json === true) terminal.json({ certificate, commonName, notAfter, encrypted: passphrase !== undefined });
  const withoutPassphrase = isTokenUri(String(given.key)) ? 'its key stays on the token' : 'its key is not encrypted';
  const storage = passphrase === undefined ? withoutPassphrase : 'its key is encrypted with the passphrase';
  terminal.say(`imported ${commonName}, which expires ${notAfter.toISOString()}; ${storage}`);
}

/** `quorate cert ca-request` */
export async function caRequest(context: Context, { json }: Given): Promise<void> {
  const { terminal, dir } = context;
  await requestCa(context, await readPlan(context));
  const request = join(dir, pkiFolder, authorityFiles.request);
  if (json === true) terminal.json({ request });
  else terminal.result(request);
  terminal.say('sign it with the root CA, as a CA certificate; then: quorate cert ca-install CERTIFICATE --root ROOT');
}

/** `quorate cert ca-install` */
export async function caInstall(context: Context, given: Given): Promise<void> {
  const { terminal, dir } = context;
  const folder = join(dir, pkiFolder);
  const certificates = await givenChain(given);
  const notes = await installCa(context, certificates);
  for (const note of notes) terminal.say(`note: ${note}`);
  const [{ commonName, notAfter }] = certificates;
  if (given.json === true)
    terminal.json({ certificate: join(folder, authorityFiles.certificate), commonName, notAfter });
  terminal.say(`installed ${commonName}, which expires ${notAfter.toISOString()}; next: quorate apply`);
}

/** The CA certificate with its chain, from its own file and that of the root. */
async function givenChain({ certificate, root }: Given): Promise<readonly [Certificate, ...Certificate[]]> {
  const chain = await readCertificates(resolve(String(certificate)));
  const rest = pathOf(root);
  return rest === undefined ? chain : [...chain, ...(await readCertificates(rest))];
}

/** The key, and the passphrase to store it with: the previous one, or a new one. */
async function givenKey(text: string, { passphrases }: Context) {
  if (isTokenUri(text))
    return { key: await passphrases.open((pin) => openAuthorityKey(text, text, pin)), passphrase: undefined };
  const path = resolve(text);
  const pem = (await readBytes(path, keySizeMax)).toString('utf8');
  const opened = await passphrases.open(async (passphrase) => ({
    key: await openAuthorityKey(pem, path, passphrase),
    passphrase,
  }));
  return { key: opened.key, passphrase: opened.passphrase ?? (await passphrases.forNew()) };
}

/** `quorate cert passphrase` */
export async function passphrase(context: Context, given: Given): Promise<void> {
  const { terminal, dir } = context;
  await checkPlanIsThere(context);
  const folder = join(dir, pkiFolder);
  // Checks the old passphrase before asking for a new one.
  await (await openAuthorityOf(context)).close();
  const next = await nextOf(context, given);
  await changeCaPassphrase(context, next);
  const key = join(folder, authorityFiles.key);
  if (given.json === true) terminal.json({ key, encrypted: next !== undefined });
  if (next === undefined)
    terminal.say(`${key} is not encrypted any more: anyone who can read it can sign certificates`);
  else terminal.say(`${key} is encrypted with the new passphrase; older copies are not`);
}

async function nextOf(
  { terminal, environment }: Context,
  { remove, newPassphraseFd }: Given,
): Promise<string | undefined> {
  const next = await newPassphraseOf(textOf(newPassphraseFd), environment);
  if (remove === true && next !== undefined)
    throw usage('--remove and a new passphrase exclude each other', 'use only one of them');
  if (remove === true || next !== undefined) return next;
  if (!terminal.interactive)
    throw usage(
      'no new passphrase given, and no terminal to ask on',
      `use --new-passphrase-fd N or ${newPassphraseVariable}`,
    );
  const typed = await askNew('New passphrase for the CA key');
  if (typed !== '') return typed;
  throw new WizardError('cancelled', 'nothing was changed', { hint: '--remove removes the passphrase' });
}

const words: Readonly<Record<Stage, string>> = {
  none: 'the CA is not being replaced',
  'both-trusted': 'the new CA exists, and members and client kits are being changed to trust both',
  'leaves-replaced': 'the new CA has signed all certificates, and the old one is still trusted: --finish removes it',
  'old-dropped': 'the old CA is being removed: run --finish again to continue',
};

/** `quorate cert rotate-ca` */
export async function rotateCa(context: Context, given: Given): Promise<ExitCode> {
  const { terminal, dir, now } = context;
  const plan = await readPlan(context);
  if (given.status === true) {
    const stage = await stageOf(dir);
    if (given.json === true) terminal.json({ stage, over: stage === 'none' });
    else terminal.result(words[stage]);
    return exitCodes.done;
  }
  const over = await rotate({
    ...{ ...context, plan, finish: given.finish === true },
    deliver: (await isDeployed(plan, dir)) ? () => deliver(context) : undefined,
    ...{ say: terminal.say, progress: terminal.progress },
  });
  if (given.json === true) terminal.json({ stage: await stageOf(dir), over });
  if (over) return exitCodes.done;
  for (const line of await remainingSteps(plan, dir, now())) terminal.say(line);
  return exitCodes.pending;
}

/** As on this machine, where members reload the files or are restarted. @throws WizardError `rotation` */
async function deliver(context: Context): Promise<void> {
  if ((await context.run(['deploy', '--yes'])) === exitCodes.done) return;
  const hint = 'run the same command again to continue';
  throw new WizardError('rotation', 'the certificates did not reach all hosts', { hint });
}

const reissue = 'issue these certificates again (quorate cert renew does it for those in issued/)';

/** Limits the output. */
const shownMax = 10;

/** Says what to do before the old CA is removed. */
async function remainingSteps(plan: Plan, dir: string, now: Date): Promise<string[]> {
  const users = usersOf(plan);
  const away = users.filter(({ key }) => key === 'elsewhere').map(({ name }) => name);
  const others = await outsidePlan(plan, dir, now);
  const shown = others.slice(0, shownMax).map(({ profile, subject }) => `${profile} ${printable(subject)}`);
  const more = others.length > shownMax ? ` and ${others.length - shownMax} more` : '';
  return [
    `send the new client kits in users/ to: ${users.map(({ name }) => name).join(', ')}`,
    ...(away.length === 0 ? [] : [`users who keep their own key need only NAME.crt and ca.crt: ${away.join(', ')}`]),
    ...(others.length === 0 ? [] : [`${reissue}: ${shown.join(', ')}${more}`]),
    'then run quorate cert rotate-ca --finish, after which certificates of the old CA are rejected',
  ];
}
