import { join } from 'node:path';
import { modeOf, setMode } from '#pki';
import type { DirState } from '../dir/dir-state.ts';
import { ignoresModes } from '../util/file-modes.ts';
import type { PkiState } from './reference.ts';
import type { ArtifactRunContext } from './run-context.ts';

// An artifact is a file or folder that a plan needs in DIR: enough to compare and to create it, without secrets. Its
// `path` is relative to DIR. Each kind has a file in kinds/, and kinds.ts lists them.

export const privateFolderMode = 0o700;
export const publicFolderMode = 0o755;

/** The order in which artifacts are created. None depends on another one of its phase or a later one. */
export const artifactPhases = {
  authority: 0,
  folders: 1,
  // Before the keys, which take longer, so that an interrupted run does not lose a typed password.
  passwords: 2,
  certificates: 3,
  files: 4,
  // After the CA certificates, so that a member does not lose the list of a CA that it still trusts.
  revocations: 5,
  // Last, so that an interrupted run leaves the files of the earlier plan in place.
  surplus: 6,
} as const;

/** What apply does to an artifact. */
export interface ArtifactChange {
  /** `restrict` corrects a file mode; `remove` moves a file to DIR/retired. */
  readonly action: 'create' | 'replace' | 'renew' | 'restrict' | 'remove';
  /** The reason, for messages; empty if the file is missing. */
  readonly because: string;
  /** For files that follow from the plan: the difference between the existing and the new content. */
  readonly diff?: readonly string[];
  /**
   * The serial number of an expired certificate. Revocation lists omit those, so the ledger has to be asked whether it
   * was revoked.
   */
  readonly expiredSerial?: string;
}

export const createChange: ArtifactChange = { action: 'create', because: '' };

/** A path relative to DIR, and the file mode that it needs. */
interface PathMode {
  readonly path: string;
  readonly mode: number;
  /** For messages; `mode` if absent. */
  readonly what?: string;
}

/** One kind of artifact. */
export interface ArtifactKind<Artifact, Seen> {
  readonly phase: number;
  /** The noun used in summaries: `certificate`. */
  readonly called: string;
  readonly title: (artifact: Artifact) => string;
  readonly modes: (artifact: Artifact) => readonly PathMode[];
  /** Reads what exists in DIR; undefined if the artifact is missing. */
  readonly observe: (dir: string, artifact: Artifact) => Promise<Seen | undefined>;
  /** Returns the change that makes it match the plan. Pure. File modes are compared afterwards. */
  readonly compare: (artifact: Artifact, seen: Seen, reference: PkiState) => ArtifactChange | undefined;
  /**
   * Throws if `make` would refuse the key. Called before anything is written, for every step that issues a certificate.
   */
  readonly checkKey?: (dir: string, artifact: Artifact, compromised: ReadonlySet<string>) => Promise<void>;
  /** Throws if `make` would lack a file. Called before anything is written, with the paths that the run will write. */
  readonly checkInput?: (dirState: DirState, artifact: Artifact, written: ReadonlySet<string>) => Promise<void>;
  /** Prompts for secrets. Called before anything is written, for the first step that needs them. */
  readonly prepare?: (run: ArtifactRunContext, artifact: Artifact) => Promise<unknown>;
  /**
   * Creates, replaces or removes it. If the process is killed, it is complete or absent.
   * @returns notes for the user, if any
   */
  readonly make: (run: ArtifactRunContext, artifact: Artifact) => Promise<readonly string[] | undefined>;
}

/** What can be done with an artifact, whatever its kind. */
export type ArtifactHandler = ReturnType<typeof createHandler>;

export function createHandler<Artifact extends { readonly path: string }, Seen>(
  kind: ArtifactKind<Artifact, Seen>,
  artifact: Artifact,
) {
  const { phase, called, prepare } = kind;
  const modes = kind.modes(artifact);
  return {
    phase,
    called,
    modes,
    title: kind.title(artifact),
    /**
     * Reads what exists in DIR.
     * @returns the comparison with it
     */
    observe: async (dir: string) => {
      const seen = await kind.observe(dir, artifact);
      const restricted = await modeChange(dir, modes);
      return (reference: PkiState): ArtifactChange | undefined =>
        seen === undefined ? createChange : (kind.compare(artifact, seen, reference) ?? restricted);
    },
    checkKey: (dir: string, compromised: ReadonlySet<string>) => kind.checkKey?.(dir, artifact, compromised),
    checkInput: (dirState: DirState, written: ReadonlySet<string>) => kind.checkInput?.(dirState, artifact, written),
    prepare: prepare && ((run: ArtifactRunContext) => prepare(run, artifact)),
    /** @returns notes for the user */
    take: async (run: ArtifactRunContext, action: ArtifactChange['action']): Promise<readonly string[]> => {
      if (action !== 'restrict') return (await kind.make(run, artifact)) ?? [];
      await restrict(run.dir, modes);
      return [];
    },
  };
}

const octal = (mode: number): string => mode.toString(8).padStart(4, '0');

/** The change that corrects the first wrong file mode. */
async function modeChange(dir: string, modes: readonly PathMode[]): Promise<ArtifactChange | undefined> {
  for (const { path, mode, what = 'mode' } of modes) {
    const found = await modeOf(join(dir, path));
    if (found !== undefined && found !== mode && !ignoresModes(dir))
      return { action: 'restrict', because: `${what} is ${octal(found)} instead of ${octal(mode)}` };
  }
  return undefined;
}

async function restrict(dir: string, modes: readonly PathMode[]): Promise<void> {
  for (const { path, mode } of modes) {
    const there = join(dir, path);
    if ((await modeOf(there)) !== undefined) await setMode(there, mode);
  }
}
