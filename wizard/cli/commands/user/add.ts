import { basename, join, resolve } from 'node:path';
import { isFolder, PkiError, pathExists } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { command } from '../../../errors/hints.js';
import { usageError } from '../../../errors/usage.js';
import {
  type AddedUser,
  addUsers,
  authDisabledWarning,
  createPlanEditOptions,
  notInStoreHint,
} from '../../../operations/users/add.js';
import { approveCsr as approveRequest, describeCsr, readCsrFile } from '../../../operations/users/approve.js';
import { describeCertificatesOutsideKit } from '../../../operations/users/certificates.js';
import { formatNames } from '../../../operations/users/reconcile-report.js';
import { rootUserAndRole, type User } from '../../../plan/plan.js';
import { kitFiles, kitFolder } from '../../../workspace/layout.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { findPlan, readPlan, requirePlanFile } from '../plan-file.js';
import { approvePendingRequest } from '../portal/decisions.js';
import { explainGrantExpiry, parseUntilOption } from '../until.js';
import { confirmKeyFingerprint } from './agree.js';

function warnOfAuth({ terminal }: Context, { user, store }: AddedUser): void {
  if (store.reached && !store.authIsOn) terminal.warn(authDisabledWarning(user.name));
}

export async function userAddCommand(context: Context, given: Options<'user add'>): Promise<void> {
  const { terminal, dir } = context;
  const roles = await rolesOf(context, given);
  const names = [...new Set(given.names)];
  const until = parseUntilOption(given, context.now());
  const ends = until === undefined ? {} : { until: Object.fromEntries(roles.map((role) => [role, until])) };
  const [first, ...more] = names.map((name): User => ({ name, roles, ...ends, password: given.password === true }));
  if (first === undefined) throw usageError('the name of the user is missing');
  await requirePlanFile(context);
  const packs = packsOf(names, given);
  // Checked before anything is changed.
  for (const file of packs.values()) if (await pathExists(file)) throw taken(file);
  const added = await addUsers(createPlanEditOptions(context), [first, ...more]);
  for (const each of added) warnOfAuth(context, each);
  if (until !== undefined) await explainGrantExpiry(context, added[0].plan);
  const passphrases =
    packs.size === 0
      ? []
      : await (await import('../../../operations/users/kit-archive.js')).writePackedKits(dir, packs);
  const isAlone = more.length === 0;
  if (given.json === true) {
    const users = added.map((each) => ({ ...addedJson(context, each), packed: packs.get(each.user.name) }));
    terminal.json(isAlone ? users[0] : { users });
  } else {
    for (const file of packs.values()) terminal.result(terminal.path(file));
    for (const each of added) sayAdded(context, each);
  }
  for (const [name, passphrase] of passphrases)
    terminal.say(`passphrase of ${isAlone ? 'the packed kit' : `${name}.kit`}: ${passphrase}`);
  if (packs.size > 0) terminal.say('it is shown only once and not stored: send it separately from the file');
  if (given.json === true) return;
  for (const [name, file] of packs)
    terminal.say(`${isAlone ? 'the user' : name} then runs: quorate user kit ${quoteShellIfNeeded(basename(file))}`);
  if (packs.size > 0) return;
  terminal.next('to test it', command('user kit', first.name));
  terminal.next('the client kit contains the private key: send it over a secure channel only');
  terminal.detail('to avoid sending a key, let users create it themselves: quorate user request');
}

/** The files for packed kits, by user: `--pack` is the file of one user, or the folder for several. */
function packsOf(names: readonly string[], { pack }: Options<'user add'>): ReadonlyMap<string, string> {
  if (typeof pack !== 'string') return new Map();
  return new Map(names.map((name) => [name, names.length === 1 ? resolve(pack) : resolve(pack, `${name}.kit`)]));
}

/** The roles of a new user. @throws WizardError `usage` without any */
async function rolesOf(context: Context, { role }: Options<'user add' | 'user approve'>): Promise<readonly string[]> {
  const roles = role ?? [];
  if (roles.length > 0) return roles;
  const planned = (await findPlan(context))?.access.roles.map(({ name }) => name) ?? [];
  throw usageError('the user needs a role', [
    { text: `add --role ROLE, with one of ${formatNames([...planned, rootUserAndRole])}` },
    { text: 'to create another', command: ['role', 'add', 'ROLE', '--read', 'PREFIX'] },
  ]);
}

const addedJson = ({ dir }: Context, { user, store, others }: AddedUser) => ({
  name: user.name,
  roles: user.roles,
  kit: join(dir, kitFolder(user.name)),
  store: store.reached ? 'done' : 'not reached',
  authIsOn: store.reached ? store.authIsOn : undefined,
  otherCertificates: others.map(({ serial }) => serial),
});

function sayAdded({ terminal, dir }: Context, { user, plan, store, others }: AddedUser): void {
  terminal.summarize(
    store.reached
      ? `added ${user.name} as ${user.roles.join(', ')}, with this client kit:`
      : `created the client kit of ${user.name}:`,
  );
  terminal.snippet([terminal.path(join(dir, kitFolder(user.name)))]);
  const [until] = Object.values(user.until ?? {});
  if (until !== undefined) terminal.say(`the access ends ${until}`);
  if (user.password) terminal.say(`the generated password is in ${basename(kitFiles(user.name).password)} there`);
  if (store.reached) store.done.forEach(terminal.detail);
  else terminal.say(notInStoreHint(user.name, plan, store.reason));
  for (const line of describeCertificatesOutsideKit(user.name, others)) terminal.say(line);
}

const taken = (path: string): PkiError =>
  new PkiError('file-exists', `${path} already exists`, { path, hint: 'use another file name with --pack' });

export async function userApproveCommand(context: Context, given: Options<'user approve'>): Promise<void> {
  const { terminal, dir } = context;
  const plan = await readPlan(context);
  const file = given.file;
  // The user's kit may be a folder of the same name.
  if (plan.portal !== undefined && (!(await pathExists(file)) || (await isFolder(file))))
    return approvePendingRequest(context, plan, given);
  const until = parseUntilOption(given, context.now());
  const roles = await rolesOf(context, given);
  const csr = await readCsrFile(file);
  for (const line of describeCsr(csr)) terminal.say(line);
  await confirmKeyFingerprint(context, given, csr, roles);
  const approved = await approveRequest({ ...createPlanEditOptions(context), csr, roles, until });
  warnOfAuth(context, approved);
  if (until !== undefined) await explainGrantExpiry(context, approved.plan);
  const { user, fingerprint, spoken } = approved;
  if (given.json === true) return terminal.json({ ...addedJson(context, approved), fingerprint, spoken });
  sayAdded(context, approved);
  terminal.say(`issued a certificate for ${user.name}, with the key ${spoken}`);
  const kit = terminal.path(join(dir, kitFolder(user.name)));
  terminal.say(`send the folder ${kit} to the user: it contains everything except their private key`);
}
