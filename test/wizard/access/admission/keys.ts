// Every way to get a certificate, after every way to declare its key compromised.

import { execFileSync } from 'node:child_process';
import { createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { type Authority, keyToPem } from '#pki';
import { deviceIdOf } from '../../../../wizard/access/records/devices.ts';
import { withDirLedgers } from '../../../../wizard/dir/authority.ts';
import { openAuthority } from '../../../../wizard/library/authority.ts';
import { mergeRevocations } from '../../../../wizard/operations/sharing/revocations.ts';
import { issueUserCertificate } from '../../../../wizard/portal/issuing.ts';
import { renewalRequestText, signText } from '../../../../wizard/portal/signed-renewal.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { runHere } from '../../../support/quorate.ts';
import { createContext } from '../../decisions/fixtures.ts';
import {
  approveCsr,
  attempt,
  createSite,
  createWorld,
  joinByInvitation,
  joinByRequest,
  joinBySignIn,
  joinByToken,
  newKey,
  outcomeOf,
  readKey,
  type Site,
  type World,
  writeCsr,
} from './world.ts';

const kitCertificate = 'users/app/app.crt';
const kitKey = 'users/app/app.key';
const revoke = (what: string): string => `cert revoke ${what} --reason key-compromise --yes`;
const serialOf = ({ dir }: Site, path = kitCertificate): string =>
  new X509Certificate(readFileSync(join(dir, path))).serialNumber;
const rotation = ['cert rotate-ca --yes', 'cert rotate-ca --finish --yes'] as const;

function copyOf({ t, dir }: Site): Site {
  const copy = temporaryFolder(t);
  cpSync(dir, copy, { recursive: true });
  return { t, dir: copy };
}

async function runAll({ t, dir }: Site, ...lines: readonly string[]): Promise<void> {
  for (const line of lines) {
    const { code, stderr } = await runHere([...line.split(' '), '--dir', dir]);
    t.is(code, 0, stderr);
  }
}

/** Each declares the key of `app` compromised. */
const compromises = {
  'a revocation by name': (site) => runAll(site, revoke('app')),
  'the revocation of an earlier certificate': (site) => runAll(site, 'cert renew app', revoke(serialOf(site))),
  'a second revocation with that reason': (site) => runAll(site, 'cert revoke app --yes', revoke(serialOf(site))),
  'a revocation during a rotation': (site) => runAll(site, rotation[0], revoke('app')),
  'a revocation and a rotation': (site) => runAll(site, revoke('app'), ...rotation),
  'a revocation in another copy of DIR': async (site) => {
    const other = copyOf(site);
    await runAll(other, 'cert renew app');
    await runAll(other, revoke(serialOf(other)));
    await mergeRevocations(createContext(site.dir), other.dir, site.dir);
  },
} satisfies Record<string, (site: Site) => Promise<void>>;

async function withLibrary({ dir }: Site, work: (authority: Authority) => Promise<unknown>): Promise<unknown> {
  const authority = await openAuthority(join(dir, 'pki'));
  return work(authority).finally(() => authority.close());
}

const leaf = { profile: 'client', commonName: 'eve', names: [], days: 1 } as const;

const compressed = (key: KeyObject): KeyObject =>
  createPublicKey(
    execFileSync('openssl', ['ec', '-pubout', '-conv_form', 'compressed'], { input: keyToPem(key), stdio: 'pipe' }),
  );

type Route<Place> = (place: Place, key: KeyObject) => Promise<unknown>;

/** These may skip the certificate or replace its key, where the others have to refuse. */
const automaticRoutes: Record<string, Route<Site>> = {
  'apply near the expiry': (site) => attempt(site, 'apply', 350),
  'apply without the certificate': async (site) => {
    rmSync(join(site.dir, kitCertificate));
    await runAll(site, 'apply');
  },
  upkeep: async (site) => {
    const before = serialOf(site, 'users/other/other.crt');
    await attempt(site, 'upkeep', 350);
    site.t.not(serialOf(site, 'users/other/other.crt'), before, 'the other users are renewed');
  },
  'cert renew --all': (site) => attempt(site, 'cert renew --all'),
  'cert renew NAME': (site) => attempt(site, 'cert renew app'),
  'cert rotate-ca': (site) => attempt(site, rotation[0]),
};

const explicitRoutes: Record<string, Route<Site>> = {
  'user approve': (site, key) => approveCsr(site, 'eve', key),
  'cert issue --csr': async (site, key) =>
    attempt(site, `cert issue client eve --csr ${await writeCsr(site, 'eve', key)}`),
  'Authority.issue': (site, key) => withLibrary(site, (ca) => ca.issue({ ...leaf, keyPem: keyToPem(key) })),
  'Authority.recertify, compressed': (site, key) =>
    withLibrary(site, (ca) => ca.recertify(leaf, compressed(key), new Date())),
  'Authority.delegate': (site, key) =>
    withLibrary(site, (ca) =>
      ca.delegate({ commonName: 'sub', days: 1, keyType: 'ecdsa-p256', keyPem: keyToPem(key), now: new Date() }),
    ),
};

const countCertificates = (site: Site, key: KeyObject): Promise<number> =>
  withDirLedgers(site, (ledgers) => {
    const all = ledgers.flatMap((each) =>
      [...each.select({ now: new Date() })].map(({ serial }) => each.certificateOf(serial) ?? ''),
    );
    return all.filter((pem) => new X509Certificate(pem).checkPrivateKey(key)).length;
  });

export function testKeyInDir(ending: keyof typeof compromises): void {
  test.serial(`DIR does not certify a compromised key after ${ending}`, async (t) => {
    const original = await createSite(t);
    const key = readKey(original, kitKey);
    await compromises[ending](original);
    const before = await countCertificates(original, key);
    const failed: string[] = [];
    for (const [name, route] of Object.entries({ ...automaticRoutes, ...explicitRoutes })) {
      const site = copyOf(original);
      const outcome = await outcomeOf(route(site, key));
      if ((await countCertificates(site, key)) > before) failed.push(name);
      else if (name in explicitRoutes) t.regex(outcome, /compromised/, name);
    }
    t.deepEqual(failed, []);
  });
}

/** Each ends the key of `app`, which is also that of a device of `ann`. */
const portalCompromises = {
  'a kit in DIR': (world) => attempt(world, revoke('app')),
  'a certificate of the portal': (world) => attempt(world, revoke('ann')),
  'a device': (world, key) => attempt(world, `device revoke ${deviceIdOf(key)} --yes`),
} satisfies Record<string, Route<World>>;

export function testKeyAtPortal(ending: keyof typeof portalCompromises): void {
  test.serial(`neither the portal nor DIR certifies the key after the revocation of ${ending}`, async (t) => {
    const world = await createWorld(t);
    const key = readKey(world, kitKey);
    const kit = await joinByInvitation(world, 'ann', key);
    const certificate = ('files' in kit && kit.files['ann.crt']) || '';
    await portalCompromises[ending](world, key);
    const routes: Record<string, () => Promise<unknown>> = {
      'CI token': () => joinByToken(world, key),
      renewal() {
        const [nonce, challenge] = [world.portal.renewals.newNonce(), 'challenge'];
        const signature = signText(renewalRequestText(nonce, challenge), key);
        return world.portal.renewals.renewSigned({ certificate, nonce, challenge, signature });
      },
      'single sign-on': () => joinBySignIn(world, 'sue', key),
      request: () => joinByRequest(world, 'rob', key),
      invitation: () => joinByInvitation(world, 'ivy', key),
      'user approve': () => approveCsr(world, 'eve', key),
      // The other routes check earlier too, but a key may be revoked while a request waits for its turn.
      issuing: () =>
        issueUserCertificate(world.portal, { name: 'ann', at: new Date().toISOString() }, createPublicKey(key)),
    };
    const failed: string[] = [];
    for (const [name, route] of Object.entries(routes))
      if (!/was revoked|is compromised/.test(await outcomeOf(route()))) failed.push(name);
    t.deepEqual(failed, []);
    t.like(await joinByToken(world, newKey()), { name: 'ci' });
  });
}
