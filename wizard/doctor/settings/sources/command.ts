// Finds etcd in a command line, behind shells, `env`, `docker run` and the like.

import { basename } from 'node:path';
import { doctorWarningFinding } from '../../finding.ts';
import { isResolved, unresolvedMarker } from '../values.ts';
import { type Container, enterContainer, mayRunMember, parseDockerRun, parseMount } from './container.ts';
import type { SourceFile, SourceFiles } from './files.ts';
import {
  type LaunchContext,
  type LaunchedProgram,
  type ProcessLaunch,
  parseAssignment,
  withUnresolvedInput,
  withVariables,
} from './launch.ts';
import { ShellInterpreter } from './shell.ts';

const maxDepth = 8;

/** Programs that run the command in their arguments. */
const wrappers = [
  'exec',
  'env',
  'sudo',
  'nohup',
  'nice',
  'ionice',
  'setsid',
  'taskset',
  'timeout',
  'tini',
  'dumb-init',
  'gosu',
  'su-exec',
  'chpst',
  'node',
];
const userSwitchers = ['sudo', 'gosu', 'su-exec', 'chpst'];
const shells = ['sh', 'bash', 'dash', 'ash', 'zsh'];
const runtimes = ['docker', 'podman', 'nerdctl'];

/** `quay.io/coreos/etcd` is an image, not a path. */
const isImage = (word: string): boolean => /^\w[\w.-]*\.[a-z]{2,}(:\d+)?\//.test(word);

const isEtcd = (word: string): boolean =>
  !isImage(word) && /^etcd(-?v?\d[\d.]*)?$|^‹\w*etcd(_bin|_binary|_exe)?›$/i.test(basename(word));
const isCommand = (word: string): boolean =>
  isEtcd(word) || [...shells, ...runtimes, 'quorate', 'etcdctl', 'kube-apiserver', 'kubeadm'].includes(basename(word));

function programOf([command = '', first = '']: readonly string[]): LaunchedProgram | undefined {
  if (isEtcd(command)) return first === 'grpc-proxy' || first === 'gateway' ? `etcd ${first}` : 'etcd';
  const name = basename(command);
  if (name === 'quorate' && first === 'serve') return 'quorate serve';
  return name === 'etcdctl' || name === 'kube-apiserver' || name === 'kubeadm' ? name : undefined;
}

export async function findLaunchesInCommand(
  words: readonly string[],
  outer: LaunchContext,
  files: SourceFiles,
): Promise<ProcessLaunch[]> {
  const [command = '', ...args] = words;
  const context = { ...outer, depth: outer.depth + 1 };
  if (context.depth > maxDepth) {
    files.skip(context.where, `commands are nested more than ${maxDepth} deep`);
    return [];
  }
  if (args.some((word) => /^--?(version|help|h)$/.test(word))) return [];
  const program = programOf(words);
  if (program !== undefined) return [{ ...context, program, args: args.slice(program.includes(' ') ? 1 : 0) }];
  const name = basename(command);
  if (wrappers.includes(name)) return launchesOfWrapper(name, args, context, files);
  if (runtimes.includes(name) && args.includes('run'))
    return launchesOfRun(args.slice(args.indexOf('run') + 1), context, files);
  if (shells.includes(name)) return launchesOfShell(args, context, files);
  return launchesOfScriptFile(words, context, files);
}

async function launchesOfWrapper(
  wrapper: string,
  args: readonly string[],
  outer: LaunchContext,
  files: SourceFiles,
): Promise<ProcessLaunch[]> {
  const start = args.findIndex(isCommand);
  if (start < 0) return [];
  const variables = args
    .slice(0, start)
    .map(parseAssignment)
    .filter((pair) => pair !== undefined);
  const context = userSwitchers.includes(wrapper) ? { ...outer, account: undefined } : outer;
  return findLaunchesInCommand(args.slice(start), withVariables(context, variables), files);
}

/** A shell runs the text after `-c`, or else the file after its options. */
async function launchesOfShell(
  args: readonly string[],
  context: LaunchContext,
  files: SourceFiles,
): Promise<ProcessLaunch[]> {
  const inlineAt = args.findIndex((word) => /^-[a-z]*c[a-z]*$/.test(word));
  if (inlineAt >= 0) return findLaunchesInScript(args[inlineAt + 1] ?? '', context, files);
  const fileAt = args.findIndex((word) => !word.startsWith('-'));
  return fileAt < 0 ? [] : launchesOfScriptFile(args.slice(fileAt), context, files);
}

/** `start.sh` or `./run-etcd`, but not `run-etcd`, which would be looked up in PATH. */
const mayBeStartScript = (path: string): boolean =>
  path.endsWith('.sh') || (path.includes('/') && basename(path).includes('etcd'));

async function launchesOfScriptFile(
  [path = '', ...args]: readonly string[],
  context: LaunchContext,
  files: SourceFiles,
): Promise<ProcessLaunch[]> {
  if (!isResolved(path) || !mayBeStartScript(path)) return [];
  const script = await files.follow(path, 'script', context);
  if ('text' in script) return findLaunchesInScript(script.text, context, files, args);
  files.skip(path, `it ${script.reason}`);
  return [];
}

export const findLaunchesInScript = (
  text: string,
  context: LaunchContext,
  files: SourceFiles,
  args: readonly string[] = [],
): Promise<ProcessLaunch[]> =>
  new ShellInterpreter(context, files, (words, inner) => findLaunchesInCommand(words, inner, files), args).run(text);

/** As `docker run --env-file` reads it: quotes are part of the values. */
const dockerVariables = ({ text }: SourceFile): [string, string][] =>
  text
    .split('\n')
    .map((line) => parseAssignment(line.trimStart()))
    .filter((pair) => pair !== undefined);

async function launchesOfRun(
  args: readonly string[],
  outer: LaunchContext,
  files: SourceFiles,
): Promise<ProcessLaunch[]> {
  const { options, image, command } = parseDockerRun(args);
  const values = (...names: string[]): string[] =>
    options.filter(([name]) => names.includes(name)).map(([, value]) => value);
  let context: LaunchContext = { ...outer, environment: new Map() };
  for (const path of values('--env-file')) {
    const file = await files.follow(path, 'environment', outer);
    context =
      'text' in file
        ? withVariables(context, dockerVariables(file))
        : withUnresolvedInput(context, `${path} ${file.reason}`);
  }
  const variables = values('-e', '--env').map(
    (word) => parseAssignment(word) ?? ([word, outer.environment.get(word) ?? unresolvedMarker(word)] as const),
  );
  const container = {
    image,
    entryPoint: values('--entrypoint').length === 0 ? undefined : values('--entrypoint').filter(Boolean),
    command,
    mounts: values('-v', '--volume').map((text) => parseMount(text, '.')),
  };
  return findLaunchesInContainer(container, withVariables(context, variables), files);
}

export async function findLaunchesInContainer(
  container: Container,
  context: LaunchContext,
  files: SourceFiles,
): Promise<ProcessLaunch[]> {
  const [words, inner] = enterContainer(container, context);
  const launches = (await findLaunchesInCommand(words, inner, files)).filter(({ program }) => program !== 'etcdctl');
  // Otherwise it would go unmentioned beside the members that were understood.
  if (launches.length === 0 && mayRunMember(container.image, words, context))
    files.findings.push(
      doctorWarningFinding(
        'settings-incomplete',
        context.where,
        `whether and how ${words[0]} starts etcd is unknown`,
        'check the running member: quorate doctor --endpoints URL',
      ),
    );
  return launches;
}
