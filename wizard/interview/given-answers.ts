// The answers that the arguments and options of `quorate init` give.

import type { Options } from '../cli/catalogue/options.js';
import type { Answers } from '../cli/prompts/question.js';
import { command } from '../errors/hints.js';
import { usageError } from '../errors/usage.js';
import { isVersion } from '../packaging/downloads.js';
import { parseServerList } from '../plan/server-list.js';

function placementAnswers({ hosts = [], filesOnly, staticPods }: Options<'init'>): Answers {
  const servers = hosts.length === 0 ? {} : { servers: hosts.join(' ') };
  const format = staticPods ? 'static-pod' : 'systemd';
  if (filesOnly) return { run: 'files', format, ...servers };
  return hosts.length > 0 || staticPods ? { run: format, ...servers } : {};
}

export function answersFromOptions(given: Options<'init'>): Answers {
  const { name, engine, for: purpose, members: count, etcd, node } = given;
  const answers = {
    ...placementAnswers(given),
    cluster: name,
    engine: engine ?? (etcd && 'etcd'),
    purpose,
    count,
    etcd,
    node,
  };
  return Object.fromEntries(
    Object.entries(answers).flatMap(([id, answer]) => (answer === undefined ? [] : [[id, answer]])),
  );
}

/** @param asks whether the wizard can ask for what is missing @throws WizardError `usage` */
export function refuseMixtures(given: Options<'init'>, asks: boolean): void {
  const { hosts = [], filesOnly, staticPods, members, engine, etcd, node } = given;
  if (etcd !== undefined && engine === 'included') throw usageError('--etcd needs --engine etcd');
  const hasEtcdFile = etcd !== undefined && !isVersion(etcd);
  if (filesOnly && (hasEtcdFile || node !== undefined))
    throw usageError(
      '--files-only installs no programs',
      '--etcd takes only a version here; --etcd FILE and --node are for the next step, which generates the installers',
    );
  if ((filesOnly || staticPods) && hosts.length === 0 && !asks) {
    const options = [...(filesOnly ? ['--files-only'] : []), ...(staticPods ? ['--static-pods'] : [])];
    throw usageError(`${options[0]} needs the hosts' addresses`, command('init HOST…', ...options));
  }
  if (members !== undefined && hosts.length > 0 && Number(members) !== parseServerList(hosts.join(' ')).servers.length)
    throw usageError('--members differs from the number of hosts', 'omit it: each host gets one member');
}
