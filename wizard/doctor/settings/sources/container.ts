// Models the entry points of etcd images, and the options of `docker run`.

import { isAbsolute, join, posix } from 'node:path';
import { releaseOfImage } from '../../../plan/etcd-flags.ts';
import { isResolved } from '../values.ts';
import { type LaunchContext, withUnresolvedInput } from './launch.ts';

export interface Mount {
  /** In the container. */
  readonly target: string;
  /** On this machine; undefined for a volume. */
  readonly source: string | undefined;
}

/** The innermost mount that contains a path. */
export const findContainingMount = <Each extends Pick<Mount, 'target'>>(
  path: string,
  mounts: readonly Each[],
): Each | undefined =>
  mounts
    .filter(({ target }) => `${posix.normalize(path)}/`.startsWith(`${posix.normalize(target).replace(/\/$/, '')}/`))
    .sort((a, b) => b.target.length - a.target.length)[0];

/** Parses `SOURCE:TARGET[:OPTIONS]`. A source that is not a path is the name of a volume. */
export function parseMount(text: string, folder: string): Mount {
  const [source = '', target = source] = text.split(':');
  if (!text.includes(':') || !/^[./]/.test(source)) return { target, source: undefined };
  return { target, source: isAbsolute(source) ? source : join(folder, source) };
}

const repositoryOf = (image: string): string => image.replace(/@.*/, '').replace(/:[^/]*$/, '');
const isEtcd = (image: string): boolean => /(^|[/-])etcd(-amd64|-arm64)?$/.test(repositoryOf(image));
const isOfficial = (image: string): boolean =>
  /(coreos[/-]|etcd-development\/|k8s\.io\/|k8s\.gcr\.io\/|google_containers\/)etcd/.test(image);
const isBitnami = (image: string): boolean => /bitnami\w*\/etcd/.test(image);

/** What the entry point of Bitnami's image sets, unless the environment does. */
const bitnamiDefaults = {
  'listen-client-urls': 'http://0.0.0.0:2379',
  'advertise-client-urls': 'http://127.0.0.1:2379',
  'data-dir': '/bitnami/etcd/data',
};

export interface Container {
  readonly image: string;
  /** Undefined to use the image's, which may change the command in any way. */
  readonly entryPoint: readonly string[] | undefined;
  /** Empty to use the image's default command. */
  readonly command: readonly string[];
  readonly mounts: readonly Mount[];
}

const hasMemberSettings = ({ environment }: LaunchContext): boolean =>
  [...environment.keys()].some((name) => /^ETCD_(LISTEN|ADVERTISE)_/.test(name));

/** Whether a container looks like a member, rather than like a client that shares its image or variables. */
export const mayRunMember = (image: string, words: readonly string[], context: LaunchContext): boolean =>
  !words.some((word) => /etcd[cu]tl/.test(word)) &&
  (hasMemberSettings(context) || (isEtcd(image) && words.some((word) => word.endsWith('.sh'))));

/** The command that a container runs, and its context. The variables of `outer` are those of the container. */
export function enterContainer(
  { image, entryPoint, command, mounts }: Container,
  outer: LaunchContext,
): [string[], LaunchContext] {
  const locate = (path: string): string | undefined => {
    const { source, target = '' } = findContainingMount(path, mounts) ?? {};
    return source === undefined ? undefined : outer.locate(join(source, posix.relative(target, path)));
  };
  const context: LaunchContext = { ...outer, locate, account: undefined, image: { release: releaseOfImage(image) } };
  const words = [...(entryPoint ?? []), ...command];
  const isDefault = words[0]?.startsWith('-') ?? true;
  const isKnown =
    (entryPoint !== undefined && !isDefault) || isOfficial(image) || isBitnami(image) || words[0] === 'quorate';
  const name = isResolved(image) && image !== '' ? `the image ${image}` : 'the image';
  const inner = isKnown ? context : withUnresolvedInput(context, `the entry point of ${name} is unknown`);
  if (!isDefault || !(isEtcd(image) || hasMemberSettings(outer))) return [words, inner];
  return [['etcd', ...words], isBitnami(image) ? { ...inner, defaults: bitnamiDefaults } : inner];
}

/** The options of `docker run` and `podman run` that take no value. */
const switches =
  /^(-[ditPq]+|--(detach|interactive|tty|rm|init|privileged|read-only|publish-all|replace|no-healthcheck|quiet))$/;

export interface DockerRun {
  readonly options: readonly (readonly [name: string, value: string])[];
  readonly image: string;
  readonly command: readonly string[];
}

/** @param args - those after `run` */
export function parseDockerRun(args: readonly string[]): DockerRun {
  const options: [string, string][] = [];
  let at = 0;
  for (; args[at]?.startsWith('-'); at++) {
    const word = args[at] ?? '';
    const [, name = word, value] = /^(--[^=]+)=(.*)$/s.exec(word) ?? /^(-[evp])=?(.+)$/s.exec(word) ?? [];
    if (!switches.test(word)) options.push([name, value ?? args[++at] ?? '']);
  }
  return { options, image: args[at] ?? '', command: args.slice(at + 1) };
}
