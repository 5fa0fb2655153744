import { join } from 'node:path';
import {
  type Authority,
  authorityFiles,
  type LeafRequest,
  type Ledger,
  type LedgerLookup,
  openAuthority,
  openLedger,
  PkiError,
  pathExists,
  readCertificates,
} from '#pki';
import { certificateLimit } from '../plan/enforcer.ts';
import type { Plan } from '../plan/plan.ts';
import { WizardError } from '../util/errors/errors.ts';
import type { SkippedCheck } from '../util/errors/skipped.ts';
import { withResource } from '../util/resources.ts';
import { requireRevocationRecords } from './compromised-keys.ts';
import type { DirState } from './dir-state.ts';
import { pkiFolder } from './layout.ts';
import { readDirPlan } from './plan-store.ts';
import { listCaFolders } from './rotation-stage.ts';
import type { PassphraseSource } from './session.ts';

// Opens the CA of DIR. No other file does, so a passphrase is asked for only once.

export type { PassphraseSource };

/** For runs without a passphrase and without a terminal. */
export const noPassphrases: PassphraseSource = { open: (use) => use(), forNew: async () => undefined };

/** The part of a command's context that opening the CA needs. */
export interface AuthorityContext {
  /** DIR, absolute. */
  readonly dir: string;
  readonly dirState: DirState;
  /** If it is absent, no passphrase is asked for. */
  readonly passphrases?: PassphraseSource | undefined;
  /** The plan whose end dates limit certificates. By default, it is the applied plan. */
  readonly plan?: Plan | undefined;
}

/**
 * Where only its expiry ends a user's access, no certificate with that user's name outlasts the end date. After that
 * date, only a request that states the expiry is signed, because the plan still asks for a kit.
 */
function latestExpiryFor(plan: Plan | undefined, { commonName, notAfter }: LeafRequest, now: Date): Date | undefined {
  const user = plan?.access.users.find(({ name }) => name === commonName);
  const limit = plan && user && certificateLimit(plan, user);
  if (limit === undefined || limit > now || notAfter !== undefined) return limit;
  throw new WizardError(
    'answer-refused',
    `the access of ${commonName} has ended, so a certificate would not be valid`,
    {
      hint: [{ text: 'to restore it', command: ['user', 'grant', commonName, 'ROLE', '--until', 'DATE'] }],
    },
  );
}

/**
 * Opens the CA of DIR to sign certificates.
 * @throws {@link PkiError} `authority-absent`, `authority-broken`, `passphrase-needed`, `passphrase-wrong`,
 * `ledger-damaged`, or a file system error
 * @throws {@link WizardError} `cancelled`
 */
export async function openDirAuthority(
  { dir, dirState, passphrases = noPassphrases, plan }: AuthorityContext,
  folder = pkiFolder,
): Promise<Authority> {
  const authority = await passphrases.open((passphrase) => openAuthority(join(dir, folder), passphrase));
  // Read for the first certificate, so that a damaged revocation list can still be replaced.
  let keys: Promise<ReadonlySet<string>> | undefined;
  authority.otherCompromisedKeys = () => {
    keys ??= requireRevocationRecords(dir);
    return keys;
  };
  authority.latestExpiry = async (request, now) =>
    latestExpiryFor(plan ?? (await readDirPlan({ dirState }))?.plan, request, now);
  return authority;
}

/**
 * Opens the CA of DIR for `work`, and closes it.
 * @throws The errors of `openDirAuthority`, and what `work` throws
 */
export async function withDirAuthority<Result>(
  opener: AuthorityContext,
  folder: string,
  work: (authority: Authority) => Promise<Result>,
): Promise<Result> {
  const authority = await openDirAuthority(opener, folder);
  return work(authority).finally(() => authority.close());
}

/**
 * Asks for the passphrase now, for a command that signs only after other changes.
 * @throws The errors of `openDirAuthority`
 */
export async function unlockCa(opener: AuthorityContext): Promise<void> {
  if (!(await pathExists(join(opener.dir, pkiFolder)))) return;
  for (const folder of await listCaFolders(opener.dir)) await (await openDirAuthority(opener, folder)).close();
}

/**
 * Opens the ledger of the CA in DIR, which needs no key.
 * @throws {@link PkiError} `authority-absent`, `ledger-damaged`, or a file system error
 */
export async function withDirLedger<Result>(
  { dir }: Pick<AuthorityContext, 'dir'>,
  work: (ledger: Ledger) => Result | Promise<Result>,
  folder = pkiFolder,
): Promise<Result> {
  return withResource(await openLedger(join(dir, folder)), work);
}

/**
 * Opens the ledgers of all CAs of DIR, the signing CA's first. There are several only during a rotation.
 * @throws The errors of `withDirLedger`
 */
export async function withDirLedgers<Result>(
  { dir }: Pick<AuthorityContext, 'dir'>,
  work: (ledgers: readonly [Ledger, ...Ledger[]]) => Result | Promise<Result>,
): Promise<Result> {
  const [, ...folders] = await listCaFolders(dir);
  return withResource(new AsyncDisposableStack(), async (opened) => {
    const open = async (folder: string): Promise<Ledger> => opened.use(await openLedger(join(dir, folder)));
    const ledgers: [Ledger, ...Ledger[]] = [await open(pkiFolder)];
    for (const folder of folders) ledgers.push(await open(folder));
    return work(ledgers);
  });
}

/** Opens the ledger of the CA in DIR for `work`. If there is none, the certificates are verified without it. */
export async function withOptionalLedger<Result>(
  dir: string,
  skip: (check: SkippedCheck) => void,
  work: (register: LedgerLookup | undefined) => Promise<Result>,
): Promise<Result> {
  let ledger: Ledger;
  try {
    ledger = await openLedger(join(dir, pkiFolder));
  } catch (error) {
    if (!(error instanceof PkiError)) throw error;
    if (error.code !== 'authority-absent')
      skip({ where: dir, check: 'comparison with the ledger', why: error.message });
    return work(undefined);
  }
  return withResource(ledger, async () => {
    const authorities = await readCertificates(join(dir, pkiFolder, authorityFiles.certificate));
    return work({ authorities, find: (serial) => ledger.find(serial) });
  });
}
