// The year ends today, so that etcdctl, whose clock libfaketime can't set, judges the result.

import { mkdirSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fakeTime } from '../../support/fake-time.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { freePort } from '../../support/ports.ts';
import { startProgram } from '../../support/programs.ts';
import { main, quorate } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { sized } from '../../support/size.ts';
import { eventually } from '../../support/wait.ts';
import { localCertificate } from './company-ca.ts';
import { writes } from './kits.ts';

const days = 370;
/** Between two renewals. With the larger step, each certificate has expired, but is within its grace period. */
const stepDays = sized(25, 5);

requires('faketime', 'curl', 'openssl', 'etcdctl').test(
  'a user who joined once still connects after a year of changes',
  async (t) => {
    const cluster = await plannedCluster(t, { count: 3 });
    const home = cluster.at('../home');
    mkdirSync(home);
    const clockFile = join(home, 'clock');
    const setDay = (day: number): void => {
      writeFileSync(`${clockFile}.new`, `-${days - day}d\n`);
      renameSync(`${clockFile}.new`, clockFile);
    };
    const then = { ...fakeTime, FAKETIME_TIMESTAMP_FILE: clockFile, FAKETIME_CACHE_DURATION: '1' };
    const admin = async (line: string, expected = 0) => {
      const result = await cluster.run(line.split(' '), then);
      t.is(result.code, expected, `${line}: ${result.stderr}`);
      return result;
    };
    const port = await freePort();
    setDay(0);
    await admin('apply');
    await admin('portal --prepare');
    cluster.writePlan((text) => text.replace('port: 8443', `port: ${port}`));
    // While the members are stopped, apply starts no portal.
    await admin('apply');
    await admin('up --detach');
    const { link, code } = JSON.parse((await admin('invite ann --role writer --json')).stdout).invitations[0];
    const log = startProgram(t, [process.execPath, main, 'portal', '--dir', cluster.dir], then);
    await eventually('the portal runs', () => log().includes(' is open') || undefined);
    const ann = { name: 'ann', folder: join(home, 'ann') };
    t.is(
      (await quorate(['join', link, '--code-env', 'CODE', '--out', ann.folder], '', { ...then, CODE: code })).code,
      0,
    );

    const replace = async (old: string, next: string): Promise<void> => {
      await admin(`member add ${next} 127.0.0.1:${await freePort()},${await freePort()}`);
      await admin(`member remove ${old} --yes`);
    };
    const changes: Readonly<Record<number, () => Promise<unknown>>> = {
      50: () => replace('m1', 'm4'),
      // The whole rotation, and a new certificate of the portal, fall into her absence.
      105: () => admin('cert rotate-ca'),
      110: () => admin('cert rotate-ca --finish --yes'),
      115: () => replace('m2', 'm5'),
      120: async () => {
        const { certificate, key } = localCertificate(home, 'web');
        cluster.writePlan((text) =>
          text.replace(`port: ${port}`, `port: ${port}\n  certificate: ${certificate}\n  key: ${key}`),
        );
        await admin('apply --yes');
      },
      250: () => replace('m3', 'm6'),
    };
    const isAway = (day: number): boolean => day > 100 && day <= 121;
    for (let day = 5; day <= days; day += 5) {
      if (day % stepDays !== 0 && !(day in changes) && day !== 5 && day !== days) continue;
      setDay(day);
      // libfaketime compares whole seconds, so its cache lasts up to two.
      await delay(2_100);
      if (day % 25 === 0) await admin('upkeep');
      await changes[day]?.();
      if (isAway(day)) continue;
      // What her timer runs. The file system has the real time.
      utimesSync(join(ann.folder, 'ann.crt'), 0, 0);
      const renewal = await shell(`sh ${ann.folder}/renew.sh --if-due`, then);
      t.regex(renewal.stdout, /^renewed/, `day ${day}: ${renewal.stderr}`);
      const connection = await quorate(['user', 'kit', ann.folder], '', then);
      t.is(connection.code, 0, `day ${day}: ${connection.stdout}${connection.stderr}`);
    }
    t.true(await writes(ann));
  },
);
