// Changes to the CA of DIR that apply does not make. Replacing it is in rotation/.

import { join } from 'node:path';
import {
  authorityState,
  changePassphrase,
  createAuthority,
  createAuthorityCsr,
  importAuthority,
  installAuthority,
  openAuthority,
  PkiError,
  pathExists,
} from '#pki';
import { authorityArtifact } from '../artifacts/desired.js';
import type { Plan } from '../plan/plan.js';
import type { Session } from '../session.js';
import { protectFromGit } from '../workspace/gitignore.js';
import { issuedFolder, pkiFolder } from '../workspace/layout.js';
import { withLock } from '../workspace/lock.js';
import { listCaFolders } from '../workspace/rotation-stage.js';

type CaSession = Pick<Session, 'dir' | 'signal' | 'now' | 'passphrases'>;
type ForeignCa = Omit<Parameters<typeof importAuthority>[0], 'folder' | 'now'>;

const changeCa = <Result>({ dir, signal }: CaSession, change: (folder: string) => Promise<Result>): Promise<Result> =>
  withLock(dir, { signal }, async () => {
    await protectFromGit(dir);
    return change(join(dir, pkiFolder));
  });

/** Imports a CA that was created elsewhere. @returns notes about its limits */
export const importCa = (session: CaSession, ca: ForeignCa): Promise<readonly string[]> =>
  changeCa(session, (folder) => importAuthority({ ...ca, folder, now: session.now() }));

/** Creates a root CA for certificates that belong to no cluster, unless DIR has one. @returns whether it did */
export const ensureCa = (session: CaSession, plan: Plan): Promise<boolean> =>
  changeCa(session, async (folder) => {
    // Certificates without a CA mean that the CA was lost. Opening it reports that.
    if ((await authorityState(folder)).state !== 'absent' || (await pathExists(join(session.dir, issuedFolder('')))))
      return false;
    const { commonName, keyType, days } = authorityArtifact(plan);
    const passphrase = await session.passphrases.forNew();
    await (await createAuthority({ folder, commonName, keyType, days, passphrase, now: session.now() })).close();
    return true;
  });

/** Creates a key and a CSR for an offline root to sign, unless they exist. */
export const createCaCsr = (session: CaSession, plan: Plan): Promise<void> =>
  changeCa(session, async (folder) => {
    if ((await authorityState(folder)).state === 'waiting') return;
    const { key, commonName, keyType, permitted } = authorityArtifact(plan);
    const order = { folder, commonName, keyType, permitted };
    if (key === undefined) await createAuthorityCsr({ ...order, passphrase: await session.passphrases.forNew() });
    else await session.passphrases.open((pin) => createAuthorityCsr({ ...order, token: { uri: key, pin } }));
  });

/** Installs the certificate that the offline root signed. @returns notes about its limits */
export const installCa = (session: CaSession, certificates: ForeignCa['certificates']): Promise<readonly string[]> =>
  changeCa(session, (folder) =>
    session.passphrases.open((passphrase) =>
      installAuthority({ folder, certificates, passphrase, now: session.now() }),
    ),
  );

/**
 * Changes the passphrase of every CA key in use: during a rotation, commands open all of them with one passphrase.
 * @param next undefined stores the keys unencrypted
 */
export const changeCaPassphrase = (session: CaSession, next: string | undefined): Promise<void> =>
  changeCa(session, async (folder) => {
    const [, ...others] = await listCaFolders(session.dir);
    await session.passphrases.open(async (current) => {
      await (await openAuthority(folder, current)).close();
      // Change the signing CA last, so that an interrupted command can be repeated with the same passphrases.
      for (const other of others) await changeOther(join(session.dir, other), current, next);
      await changePassphrase({ folder, current, next });
    });
  });

async function changeOther(folder: string, current: string | undefined, next: string | undefined): Promise<void> {
  const found = await authorityState(folder);
  if (found.state === 'whole' && found.keyUri !== undefined) return;
  await changePassphrase({ folder, current, next }).catch((error: unknown) => {
    if (!(error instanceof PkiError) || !error.code.startsWith('passphrase-')) throw error;
    return changePassphrase({ folder, current: next, next });
  });
}
