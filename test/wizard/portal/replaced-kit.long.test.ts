import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { eventually } from '../../support/wait.ts';
import { canRenew, isRejected, runOk, writes } from './kits.ts';
import { type Invitation, runningPortal } from './portal.ts';

/** Each returns its messages. */
const ways: Readonly<Record<string, (home: string, invitation: Invitation) => Promise<string>>> = {
  async join(home, { link, code }) {
    process.env.REPLACING_CODE = code;
    return (await runHere(['join', link, '--code-env', 'REPLACING_CODE', '--out', join(home, 'kim')])).stderr;
  },
  curl: async (home, { terminal, code }) =>
    (await shell(`cd ${home} && echo ${code} | script -qec "$LINE" /dev/null`, { LINE: terminal })).stdout,
};

for (const [way, accept] of Object.entries(ways))
  requires('etcdctl', 'curl', 'openssl', 'script').test(
    `${way} ends the copies of a kit that it replaces`,
    async (t) => {
      const { cluster, home, invite } = await runningPortal(t);
      t.notRegex(await accept(home, await invite('kim')), /earlier kit/);
      const kit = { name: 'kim', folder: join(home, readdirSync(home).join()) };
      const copy = { name: 'kim', folder: join(home, 'copy') };
      cpSync(kit.folder, copy.folder, { recursive: true });
      await shell(`sed -i 's,${kit.folder},${copy.folder},' ${copy.folder}/kim.env`);

      t.true(await canRenew(copy));
      t.notRegex(await accept(home, await invite('kim')), /warning: copies/);
      t.false(await canRenew(copy));
      t.true(await canRenew(kit));
      await runOk(t, cluster, 'upkeep');
      await eventually('the copy is rejected', async () => (await isRejected(copy)) || undefined);
      t.true(await writes(kit));
    },
  );
