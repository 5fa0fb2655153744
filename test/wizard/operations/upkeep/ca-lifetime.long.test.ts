// The members and the scheduled job share a clock that libfaketime moves. The administrator never acts.

import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { dayMs } from '#pki';
import { stopAllMembers } from '../../../../wizard/members/runtime/local/member-process.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';
import { fakeTime } from '../../../support/fake-time.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { quorate } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { shell } from '../../../support/shell.ts';
import { sized } from '../../../support/size.ts';

/** The larger one is the default lifetime of a CA. */
const caYears = sized(3, 10);
const noticeDays = 30;
/** The timer runs daily, which can only make warnings earlier. */
const [stepDays, quietStepDays] = [14, 56];

requires('faketime', 'openssl').test(
  'until the CA ends, nothing in use expires without 30 days of warnings',
  async (t) => {
    const home = temporaryFolder(t);
    const [dir, clockFile] = [join(home, 'quorate'), join(home, 'clock')];
    const setDay = (day: number): void => {
      writeFileSync(`${clockFile}.new`, `+${day}d\n`);
      renameSync(`${clockFile}.new`, clockFile);
    };
    const environment = { ...fakeTime, FAKETIME_TIMESTAMP_FILE: clockFile, FAKETIME_NO_CACHE: '1' };
    const run = (...words: string[]) => quorate([...words, '--dir', dir], '', environment);
    setDay(0);
    t.teardown(async () => void (await stopAllMembers(dir)));
    for (const words of [
      ['init', '--yes', '--set', `pki.caDays=${caYears * 365}`],
      ['up', '--detach'],
    ])
      t.is((await run(...words)).code, 0);
    const { plan } = parsePlanText(readFileSync(join(dir, 'quorate.yaml'), 'utf8'), 'the plan');

    const start = Date.now();
    const expiryDay = (pem: string): number => (Date.parse(new X509Certificate(pem).validTo) - start) / dayMs;
    const fileExpiry = (path: string): number => expiryDay(readFileSync(join(dir, path), 'utf8'));
    const servedExpiry = async (port: number): Promise<number> =>
      expiryDay((await shell(`openssl s_client -connect 127.0.0.1:${port}`)).stdout);
    const files = readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.crt'));
    const ports = plan.members.flatMap(({ clientPort, peerPort }) => [clientPort, peerPort]);
    const caEnd = fileExpiry('pki/ca.crt');
    const runs: { day: number; stderr: string }[] = [];
    /** Every run, from one at least 30 days ahead, has to name it with its date. */
    const expectWarnings = (what: string, end: number): void => {
      const text = `${what} expires ${new Date(Math.round(start + end * dayMs)).toISOString().slice(0, 10)}`;
      const first = runs.findLastIndex(({ day }) => day <= end - noticeDays);
      for (const { day, stderr } of runs.slice(first).filter((each) => each.day < end - 1))
        t.true(stderr.includes(text), `day ${day} lacks "${text}": ${stderr}`);
    };

    // The client takes a new copy of its kit only when the old one has expired.
    let copyEnd = fileExpiry('users/app/app.crt');
    let copies = 0;
    for (let day = 0; day < caEnd - 1; day += copyEnd - day > quietStepDays + 45 ? quietStepDays : stepDays) {
      setDay(day);
      const ends = [...files.map(fileExpiry), ...(await Promise.all(ports.map(servedExpiry)))];
      t.true(Math.min(...ends) >= Math.min(day + noticeDays, caEnd), `day ${day}: ${ends}`);
      if (copyEnd <= day) {
        expectWarnings('the previous certificate of app', copyEnd);
        copyEnd = fileExpiry('users/app/app.crt');
        copies += 1;
      }
      const { code, stderr } = await run('upkeep');
      runs.push({ day, stderr });
      t.is(code, day < caEnd - 90 ? 0 : 1, `day ${day}: ${stderr}`);
    }
    t.true(copies >= caYears);
    expectWarnings('the CA certificate demo CA', caEnd);
    t.regex((await run('status')).stderr, /hint: quorate cert rotate-ca/);

    for (const year of [caYears + 1, caYears + 2]) {
      setDay(year * 366);
      t.regex((await run('upkeep')).stderr, /the CA certificate demo CA expired .*\nhint: quorate cert rotate-ca/);
      t.is((await run('cert', 'renew', '--check')).code, 1);
    }
    t.log(`${runs.length} runs, ${copies} copies of the kit`);
  },
);
