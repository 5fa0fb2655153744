import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import pLimit from 'p-limit';
import { examineConfigFiles } from '../../../../wizard/doctor/settings/findings.ts';
import { installedEtcdVersion } from '../../../../wizard/members/engine/etcd.ts';
import { authority, workshop } from '../../../pki/workshop.ts';
import { execute } from '../../../support/programs.ts';
import { requires } from '../../../support/required-tools.ts';
import { writeFiles } from './examine.ts';
import { generate } from './generate.ts';
import type { Observed } from './probe.ts';

const probe = fileURLToPath(new URL('probe.ts', import.meta.url));

export const withEtcd = requires('etcd', 'openssl', 'unshare', 'ip');

/** Compares the verdicts of `doctor` with what the etcd in PATH does. */
export async function compareWithEtcd(t: ExecutionContext, count: number, seed: number): Promise<void> {
  const { make, path } = await workshop(t);
  make('m', { issuer: make('ca', { extensions: authority }) });
  const installed = await installedEtcdVersion();
  const disagreements: string[] = [];
  const outcomes = await pLimit(4).map(
    await generate(count, seed, path('.'), installed?.join('.') ?? ''),
    async (generated, at) => {
      const { format, files, ...launch } = generated;
      const folder = path(`case-${at}`);
      mkdirSync(folder);
      writeFiles(folder, files);
      const order = JSON.stringify(launch).replaceAll('@DIR@', folder);
      const { stdout } = await execute('unshare', ['--map-root-user', '--net', process.execPath, probe, order], {
        cwd: folder,
      });
      const { starts, isOpen, log }: Observed = JSON.parse(stdout);
      const { members, found } = await examineConfigFiles([join(folder, Object.keys(files)[0] ?? '')], {
        installed,
        now: new Date(),
      });
      const [verdict] = members;
      const about = `seed ${seed}, ${format}:\n${Object.values(files).join('\n')}\n${found.map(({ code, what }) => `${code}: ${what}`).join('\n')}\n${log}`;
      // An environment file that lacks certificates is only checked in part, since its unit may add them.
      const isPartial = format === 'environment file' && found.some(({ code }) => code === 'settings-incomplete');
      const agrees =
        isPartial || (verdict?.starts === starts && (!starts || verdict.anonymousUrls.length > 0 === isOpen));
      if (!agrees)
        disagreements.push(`${about}\netcd: ${JSON.stringify({ starts, isOpen })}\ndoctor: ${JSON.stringify(verdict)}`);
      return isPartial ? 'checked in part' : starts ? (isOpen ? 'open' : 'closed') : 'refused';
    },
  );
  for (const text of disagreements) t.log(text);
  t.is(disagreements.length, 0);
  const kinds = [...new Set(outcomes)].sort();
  t.log(
    `etcd ${installed?.join('.')}: ${kinds.map((kind) => `${outcomes.filter((each) => each === kind).length} ${kind}`).join(', ')}`,
  );
  t.true(['closed', 'open', 'refused'].every((kind) => kinds.some((each) => each === kind)));
}
