// Checks that a problem appears in every report.

import { readFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { noPassphrases } from '../../../../wizard/dir/authority.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import type { DoctorCode } from '../../../../wizard/doctor/finding.ts';
import { openWorkspace } from '../../../../wizard/members/workspace.ts';
import type { Health } from '../../../../wizard/operations/health/health.ts';
import { observeHealth } from '../../../../wizard/operations/health/observe.ts';
import { findProblems } from '../../../../wizard/operations/health/problems.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';
import { problemLines, stateLine, suggestTasks } from '../../../../wizard/ui/interview/questions/unfinished.ts';
import { Downloads } from '../../../../wizard/util/cached.ts';
import type { TestCluster } from '../../../support/local-cluster.ts';

export interface ExpectedProblem {
  readonly code: DoctorCode;
  /** Matches `WHERE: WHAT`. */
  readonly text: RegExp;
  /** The arguments of the suggested command. */
  readonly next: string;
  /** The label of the task that the menu offers. */
  readonly task: string;
  readonly healthy?: false;
  readonly exitCodes: { readonly status: number; readonly doctor: number };
  /** Where doctor has a more detailed finding. */
  readonly doctorCode?: DoctorCode;
  /** What the menu says instead of `text`. */
  readonly menuText?: RegExp;
}

type JsonFinding = Readonly<Record<'code' | 'where' | 'what' | 'next', string>>;

export const planOf = ({ at }: TestCluster) => parsePlanText(readFileSync(at('quorate.yaml'), 'utf8'), 'a plan').plan;

/** Fails the test if the observation prints or prompts. */
export function observeSilently(t: ExecutionContext, cluster: TestCluster): Promise<Health> {
  const fail = (text: string): never => t.fail(`unexpected output: ${text}`);
  const session = {
    dir: cluster.dir,
    dirState: onDisk(cluster.dir),
    signal: new AbortController().signal,
    now: () => new Date(),
    passphrases: noPassphrases,
    confirm: fail,
    upload: { isDeclined: false },
    downloads: new Downloads(),
    report: {
      say: fail,
      progress: fail,
      endProgress() {},
      done: fail,
      detail: fail,
      warn: fail,
      fail: fail,
      hint: fail,
      sayOnce: fail,
      warnOnce: fail,
    },
  };
  return observeHealth(openWorkspace(session, planOf(cluster)), 'quick');
}

export async function checkReports(
  t: ExecutionContext,
  cluster: TestCluster,
  expected: ExpectedProblem,
): Promise<void> {
  const { code, text, exitCodes, healthy = true } = expected;
  const hint = `quorate ${expected.next} --dir ${cluster.dir}`;
  const matches = (each: JsonFinding): boolean =>
    each.code === code && text.test(`${each.where}: ${each.what}`) && each.next.includes(hint);

  const json = await cluster.run(['status', '--json']);
  const summary: { healthy: boolean; findings: JsonFinding[] } = JSON.parse(json.stdout);
  t.true(summary.findings.some(matches), `${code} in JSON: ${JSON.stringify(summary.findings)}`);
  t.is(summary.healthy, healthy, code);

  const plain = await cluster.run(['status']);
  const page = await cluster.run(['status', '--html', '-']);
  for (const output of [plain.stderr, page.stdout]) {
    t.regex(output, text);
    t.true(output.includes(hint), `${hint} in ${output}`);
  }
  for (const result of [json, plain, page]) t.is(result.code, exitCodes.status, code);

  const doctor = await cluster.run(['doctor', '--json']);
  const { found }: { found: JsonFinding[] } = JSON.parse(doctor.stdout);
  const isReported = found.some((each) => each.code === expected.doctorCode || matches(each));
  t.true(isReported, `${code} in doctor: ${doctor.stdout}`);
  // An edit of the plan is no reason for a recovery.
  if (expected.next === 'apply --live') t.notRegex(doctor.stdout, /"next": "quorate recover/);
  // A busy machine adds this warning.
  const isSlow = found.some((each) => each.code === 'slow-answers');
  t.is(doctor.code, exitCodes.doctor || (isSlow ? 2 : 0), `${code}: ${doctor.stdout}`);

  const health = await observeSilently(t, cluster);
  const problems = findProblems(health, new Date());
  t.regex([stateLine(health), ...problemLines(health, problems)].join('\n'), expected.menuText ?? text);
  const offered = suggestTasks(problems, health.rotation.stage).map(({ label }) => label);
  t.true(offered.includes(expected.task), `${code} in the menu: ${offered}`);
}
