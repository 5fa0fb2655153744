import type { FlagFinding } from '#cluster/server';
import { type DoctorFinding, error, warning } from '../finding.js';
import type { Settings, Written } from './read.js';

// Judges settings by the same rules by which `quorate serve` starts, which are etcd's.

type Environment = Readonly<Record<string, string>>;

const setting = /^[ \t]*(export[ \t]+)?([A-Za-z_]\w*)=(.*)$/;
const isEmpty = (line: string): boolean => /^\s*([#;].*)?$/.test(line);
const unquoted = (value: string): string => value.trim().replace(/^(["'])(.*)\1$/, '$2');

/** The variables of an environment file, as systemd reads it; undefined for other files. */
export function environmentIn(text: string): Environment | undefined {
  const lines = text.split(/\r?\n/).filter((line) => !isEmpty(line));
  const found = lines.map((line) => setting.exec(line));
  if (found.length === 0 || found.includes(null)) return undefined;
  return Object.fromEntries(found.map((parts) => [parts?.[2] ?? '', unquoted(parts?.[3] ?? '')]));
}

/** Excerpts, as in notes, have fewer. */
const memberFlags = ['name', 'initial-cluster', 'listen-peer-urls', 'listen-client-urls'];

/** Settings in units, manifests and YAML, as variables; undefined where some are filled in later, or for another program. */
function environmentOf(settings: Settings, text: string): Environment | undefined {
  const isMember = memberFlags.every((flag) => settings.has(flag));
  const isLater = [...settings.values()].some((value) => /[$%<{]/.test(value));
  if (!isMember || isLater || /\b(?:grpc-proxy|gateway start|kubeadm)\b/.test(text)) return undefined;
  return Object.fromEntries(
    [...settings].map(([flag, value]) => [`ETCD_${flag.toUpperCase().replaceAll('-', '_')}`, value]),
  );
}

/** Finds everything for which a member refuses to start. */
export async function startFindings({ settings, text, where }: Written): Promise<DoctorFinding[]> {
  const own = environmentIn(text);
  const environment = own ?? environmentOf(settings, text);
  if (environment === undefined) return [];
  const { findings, warnings } = await judged(environment);
  return [
    ...findings.map(({ message, hint = 'correct it' }) => error('settings-refused', where, message, hint)),
    ...warnings
      .filter((line) => own !== undefined && line.startsWith('unrecognized'))
      .map((line) => warning('settings-ignored', where, line, 'correct its name: quorate serve --help has all')),
    ...(own !== undefined && /^[ \t]*export[ \t]/m.test(text)
      ? [warning('settings-ignored', where, 'lines begin with export', 'remove it, unless only shells read the file')]
      : []),
  ];
}

async function judged(
  environment: Environment,
): Promise<{ readonly findings: readonly FlagFinding[]; readonly warnings: readonly string[] }> {
  const { ClusterError, readMemberConfig } = await import('#cluster/server');
  try {
    return { findings: [], warnings: readMemberConfig([], environment).warnings };
  } catch (cause) {
    if (!(cause instanceof ClusterError && Array.isArray(cause.details.findings))) throw cause;
    return { findings: cause.details.findings, warnings: [] };
  }
}
