import type { EtcdRelease } from '../../engine/etcd.js';
import { type DoctorFinding, note } from '../finding.js';
import { namedFileFindings } from './named-files.js';
import { podRule } from './pods.js';
import type { Rule, Written } from './read.js';
import { settingsIn } from './read.js';
import { addressRules, certificateRules, flagRules, unitRule } from './rules.js';
import { startFindings } from './start.js';

const rules: readonly Rule[] = [...addressRules, ...certificateRules, ...flagRules, podRule, unitRule];

/** Checks the settings in a text. @param here version of the installed etcd; undefined if there is none */
export function settingsFindings(text: string, where: string, here?: EtcdRelease): DoctorFinding[] {
  return findingsOf(readWritten(text, where, here));
}

/** Also checks the files that the settings refer to, if they exist on this machine. */
export async function writtenFindings(
  text: string,
  where: string,
  here: EtcdRelease | undefined,
  now: Date,
): Promise<DoctorFinding[]> {
  const written = readWritten(text, where, here);
  const found = [...findingsOf(written), ...(await startFindings(written)), ...(await namedFileFindings(written, now))];
  if (found.length > 0 || written.settings.size > 0) return found;
  const hint = 'use the systemd unit, manifest or configuration file that starts etcd';
  return [note('no-settings', where, 'no etcd settings found', hint)];
}

const findingsOf = (written: Written): DoctorFinding[] => rules.flatMap((rule) => rule(written));

const readWritten = (text: string, where: string, here: EtcdRelease | undefined): Written => ({
  ...{ settings: settingsIn(text), text, where },
  etcd: imageRelease(text) ?? here,
});

/** The version of etcd in the image of a manifest. */
function imageRelease(text: string): EtcdRelease | undefined {
  const [, major, minor] =
    /\bimage:[ \t]*["']?[\w.:/@-]{0,200}etcd[\w.-]{0,40}:v?(\d{1,3})\.(\d{1,3})\b/.exec(text) ?? [];
  return major === undefined ? undefined : [Number(major), Number(minor)];
}
