import {
  ClusterError,
  etcdVersion,
  type FlagHelp,
  flagHelp,
  loadConfigFile,
  Member,
  type MemberOptions,
  openLogger,
  preloadLazyModules,
  readMemberConfig,
} from '#cluster/server';
import { type ExitCode, exitCodes } from '../../../util/errors/errors.ts';
import { tuneGarbageCollector } from '../../../util/v8-flags.ts';
import { version } from '../../../version.ts';
import { abortOnSignals, untilAborted } from './end-signal.ts';
import { notifySystemd } from './notify-systemd.ts';

const isHelp = (arg: string): boolean => ['--help', '-help', '-h'].includes(arg);
const isVersion = (arg: string): boolean => ['--version', '-version'].includes(arg);

function rowText({ flag, variable, description, fallback }: FlagHelp): string {
  const standard = fallback === '' ? '' : ` (default ${fallback})`;
  return `  ${flag}\n      ${description}${standard}; ${variable}\n`;
}

function helpText(): string {
  const groups = flagHelp.map(({ title, flags }) => `${title}:\n${flags.map(rowText).join('')}`);
  return `Usage: quorate serve [flags]\n\nRuns one member of the included store. Takes etcd's flags and ETCD_* variables.\n\n${groups.join('\n')}`;
}

/** How long to wait before preloading rarely used code, so that it does not compete for CPU with starting members. */
const lateCodeMs = 5_000;

/** `quorate serve`: runs one member until a signal or a fatal error. */
export async function serveCommand(args: readonly string[]): Promise<ExitCode> {
  if (args.some(isHelp)) {
    process.stdout.write(helpText());
    return exitCodes.done;
  }
  if (args.some(isVersion)) {
    // The first line has etcd's format, because other programs parse it to detect the supported features.
    process.stdout.write(`etcd Version: ${etcdVersion}\nQuorate Version: ${version()}\n`);
    return exitCodes.done;
  }
  tuneGarbageCollector();
  const file = await loadConfigFile(args, process.env);
  const { config, flags, warnings } = readMemberConfig(args, process.env, file);
  const { logger, close } = openLogger(config);
  for (const warning of warnings) logger.warn(warning);
  const { signal } = abortOnSignals('SIGTERM', 'SIGINT');
  try {
    // The manifest of a static pod sets it.
    const markerFolder = process.env.QUORATE_DATA_MARKER || undefined;
    const member = await startUnlessEnded({ config, flags, logger, version: version(), markerFolder }, signal);
    if (member !== undefined)
      notifySystemd(signal).catch((error: unknown) => {
        if (!signal.aborted) logger.warn('failed to notify systemd of readiness', { error });
      });
    const loading = setTimeout(() => {
      preloadLazyModules().catch((error: unknown) =>
        logger.warn('failed to load the code for metrics, JSON and passwords', { error }),
      );
    }, lateCodeMs);
    loading.unref();
    const failure = await Promise.race([untilAborted(signal), member?.failed]);
    if (member === undefined || failure === undefined) {
      logger.info('stopping: received a signal');
      await member?.close();
      return exitCodes.done;
    }
    logger.error('stopping after an error', { error: failure });
    // Closing may fail for the same reason, so that is only logged.
    await member.close().catch((error: unknown) => logger.warn('failed to close the member', { error }));
    throw failure;
  } finally {
    await close();
  }
}

/** Starts the member; returns undefined if a signal arrives before it serves. */
async function startUnlessEnded(options: MemberOptions, signal: AbortSignal): Promise<Member | undefined> {
  try {
    return await Member.start(options, signal);
  } catch (error) {
    if (signal.aborted && error instanceof ClusterError && error.code === 'stopped') return undefined;
    throw error;
  }
}
