// The menu's task that writes the installers, for clusters whose files the user copies.

import { join } from 'node:path';
import { membersFolder } from '../../../dir/layout.ts';
import { defaultEtcdVersion } from '../../../members/engine/etcd-versions.ts';
import { defaultNodeVersion } from '../../../members/packaging/node-versions.ts';
import { checkOwnNode } from '../../../members/packaging/own-platform.ts';
import { ownArchitecture } from '../../../members/packaging/platform.ts';
import { writeInstallersWords } from '../../../members/runtime/installer-hints.ts';
import { type Plan, plannedEtcdPath, plannedEtcdVersion } from '../../../plan/plan.ts';
import type { Answers, Question } from '../../cli/prompts/question.ts';
import { releaseFromAnswers } from './answers.ts';
import {
  chosenProcessor,
  etcdDownloadChoice,
  etcdFileChoice,
  etcdFileQuestion,
  etcdInstalledChoice,
  etcdSourceQuestion,
  nodeChoices,
  processorQuestion,
} from './engine-source.ts';
import { installsQuorate } from './installer-questions.ts';
import type { MenuTask } from './task.ts';

const installedChoice = etcdInstalledChoice(
  'in /usr/local/bin or /usr/bin; for another path, first set cluster.etcdPath in the plan',
);

function etcdQuestions(plan: Plan, { etcdSource }: Answers): readonly Question[] {
  const { engine, run } = plan.cluster;
  if (engine !== 'etcd' || run !== 'systemd' || plannedEtcdPath(plan) !== undefined) return [];
  const planned = plannedEtcdVersion(plan);
  const choices = [
    etcdDownloadChoice(planned ?? defaultEtcdVersion),
    ...(planned === undefined ? [installedChoice] : []),
    etcdFileChoice,
  ];
  return [etcdSourceQuestion(choices), ...(etcdSource === 'file' ? [etcdFileQuestion] : [])];
}

/** The source that the wizard would propose. The printed command shows how to name another. */
function defaultNodeSource(answers: Answers): string {
  const [first] = nodeChoices(checkOwnNode(chosenProcessor(answers) ?? ownArchitecture()));
  return first?.[0] ?? 'download';
}

export function installersTask(plan: Plan, dir: string): MenuTask {
  return {
    id: 'installers',
    label: 'write the installers',
    description: 'one script for each host, to run there as root',
    questions: [processorQuestion()],
    followUps: (answers) => etcdQuestions(plan, answers),
    confirmation: 'not needed',
    command(answers) {
      const versions = {
        ...(answers.etcdSource !== undefined && plannedEtcdVersion(plan) === undefined && { etcd: defaultEtcdVersion }),
        ...(installsQuorate(plan) && { node: defaultNodeVersion, nodeSource: defaultNodeSource(answers) }),
      };
      const release = releaseFromAnswers({ ...versions, ...answers });
      return writeInstallersWords(join(dir, membersFolder), { ...release, architecture: chosenProcessor(answers) });
    },
  };
}
