import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { chmodSync, cpSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { sendPortalRequest } from '../../../wizard/portal/client/http.ts';
import { noncePath, renewalRequestText, signedRenewalPath, signText } from '../../../wizard/portal/signed-renewal.ts';
import { testEngine } from '../../support/engines.ts';
import { endsBroken, exposesSecrets } from '../../support/final-checks/index.ts';
import { keyTypesIn } from '../../support/keys.ts';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { portalHere } from './here.ts';
import { beginMove, lockouts } from './key-move.ts';
import { canRenew, fileOf, inviteAndJoin, isRejected, jsonOf, type Kit, runOk, signedIn, writes } from './kits.ts';
import { runningPortal } from './portal.ts';
import { runningProvider } from './provider.ts';

const engine = testEngine();

const tools = requires('etcd', 'etcdctl', 'curl', 'openssl', 'pwsh');

const clients = {
  sh: ({ folder }: Kit) => shell(`sh ${folder}/renew.sh`),
  pwsh: ({ folder }: Kit) => shell(`pwsh -NoProfile -File ${folder}/renew-kit.ps1`),
  quorate: ({ folder }: Kit) => runHere(['user', 'renew', folder]),
};

for (const [from, to, curve] of [
  ['ecdsa-p256', 'ecdsa-p384', 'secp384r1'],
  ['ecdsa-p384', 'ecdsa-p256', 'prime256v1'],
] as const)
  tools.serial(`every client moves its kit to ${to}, and completes a move that was interrupted`, async (t) => {
    exposesSecrets(t, "a group may read the kits' keys");
    const here = await portalHere(t, {}, { keyType: from });
    const kits = [];
    for (const [name, renew] of Object.entries(clients)) kits.push({ kit: await inviteAndJoin(t, here, name), renew });
    await beginMove(t, here.cluster, to);
    for (const { kit, renew } of kits) {
      const { name, folder } = kit;
      const interrupted = { name, folder: `${folder}-interrupted` };
      chmodSync(join(folder, `${name}.key`), 0o640);
      cpSync(folder, interrupted.folder, { recursive: true });
      const { stderr } = await renew(kit);
      t.deepEqual(keyTypesIn(folder, /^ca\.crt$/), [curve], stderr);
      t.is(statSync(join(folder, `${name}.key`)).mode & 0o777, 0o640);
      t.true(await writes(kit), name);
      // Only the key was renamed.
      cpSync(join(folder, `${name}.key`), join(interrupted.folder, `${name}.key`));
      for (const file of ['portal.pub', `${name}.crt`])
        cpSync(join(folder, file), join(interrupted.folder, `${file}.next`));
      t.regex(Object.values(await renew(interrupted)).join(), /renewed|is valid until/);
      t.true(await writes(interrupted), name);
      t.deepEqual(readdirSync(interrupted.folder).sort(), readdirSync(folder).sort());
    }
    t.deepEqual(await lockouts(t, here.cluster), {});
    await runOk(t, here.cluster, 'cert', 'rotate-ca', '--finish');
    for (const { kit, renew } of kits) {
      const { stderr } = await renew(kit);
      t.deepEqual(keyTypesIn(kit.folder), [curve], stderr);
      t.true(await writes(kit), kit.name);
    }
  });

tools.serial(`${engine}: users of single sign-on and revoked devices outlast a move`, async (t) => {
  const { directory, signIn } = await runningProvider(t, false);
  const portal = await runningPortal(t, { engine, signIn, keyType: 'ecdsa-p256' });
  const { cluster } = portal;
  directory.set('ann', { groups: ['ops'] });
  const [ann, bob] = [await signedIn(t, portal, 'ann'), await inviteAndJoin(t, portal, 'bob')];
  const stolen = { name: 'bob', folder: `${bob.folder}-stolen` };
  cpSync(bob.folder, stolen.folder, { recursive: true });
  const { devices = [] } = await jsonOf(t, cluster, 'device', 'list');
  await beginMove(t, cluster);
  for (const kit of [ann, stolen]) t.true(await canRenew(kit));
  await runOk(t, cluster, 'device', 'revoke', String(devices.find(({ user }) => user === 'bob')?.id), '--yes');
  for (const kit of [bob, stolen]) t.deepEqual([await canRenew(kit), await isRejected(kit)], [false, true]);
  await runOk(t, cluster, 'cert', 'rotate-ca', '--finish');
  t.true(await canRenew(ann));
  await portal.restart();
  t.deepEqual([await canRenew(ann), await writes(ann)], [true, true]);
  t.deepEqual(keyTypesIn(ann.folder), ['secp384r1']);
  t.deepEqual([await canRenew(stolen), await isRejected(stolen)], [false, true]);
});

tools.serial('after a cancelled move, kits renew as before', async (t) => {
  endsBroken(t, 'the plan keeps the key type of the cancelled move');
  const here = await portalHere(t, {}, { keyType: 'ecdsa-p256' });
  const ann = await inviteAndJoin(t, here, 'ann');
  await beginMove(t, here.cluster);
  await runOk(t, here.cluster, 'cert', 'rotate-ca', '--cancel', '--yes');
  t.deepEqual([await canRenew(ann), await writes(ann)], [true, true]);
  t.deepEqual(keyTypesIn(ann.folder), ['prime256v1']);
});

tools.serial('a new key is refused unless the kit has signed it, has to move, and it has the right type', async (t) => {
  endsBroken(t, 'the move to another key type is not finished');
  const here = await portalHere(t, {}, { keyType: 'ecdsa-p256' });
  const ann = await inviteAndJoin(t, here, 'ann');
  const post = (path: string, body = {}) =>
    sendPortalRequest({ url: here.url, pin: undefined }, { path, body, isSigned: true });
  const keyOn = (namedCurve: string): string =>
    generateKeyPairSync('ec', { namedCurve }).publicKey.export({ type: 'spki', format: 'der' }).toString('base64');
  const statusFor = async (newKey: string, signedKey = newKey): Promise<number> => {
    const [{ body: nonce }, challenge] = [await post(noncePath), 'a-challenge-of-the-kit'];
    const signature = signText(
      renewalRequestText(nonce, challenge, signedKey),
      createPrivateKey(fileOf(ann, 'ann.key')),
    );
    return (await post(signedRenewalPath, { certificate: fileOf(ann, 'ann.crt'), nonce, challenge, signature, newKey }))
      .status;
  };
  t.is(await statusFor(keyOn('P-384')), 400);
  await beginMove(t, here.cluster);
  t.is(await statusFor(keyOn('P-384'), keyOn('P-384')), 403);
  t.is(await statusFor(keyOn('P-256')), 400);
  t.is(await statusFor('AAAA'), 400);
  t.is(await statusFor(keyOn('P-384')), 200);
});
