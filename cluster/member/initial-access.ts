import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import { checkAccessDeclaration } from '../auth/declaration.ts';
import { ClusterError } from '../errors.ts';
import { fileProblem, readErrorMessages } from '../given-files.ts';
import type { AccessDeclaration } from '../operations/action.ts';

/** The largest access file, which is enough for a million users. */
const maxBytes = 256 * 1024 ** 2;

/** Keys are strings, or base64 when they are not valid UTF-8. */
const key = z
  .union([z.string(), z.strictObject({ base64: z.base64() })])
  .transform(
    (given): Uint8Array => (typeof given === 'string' ? Buffer.from(given) : Buffer.from(given.base64, 'base64')),
  );

const permission = z
  .strictObject({ access: z.enum(['read', 'write', 'readwrite']), key, end: key.optional() })
  .transform(({ end, ...rest }) => (end === undefined ? rest : { ...rest, end }));

const name = z.string().min(1);

const declaration = z.strictObject({
  roles: z.array(z.strictObject({ name, permissions: z.array(permission) })),
  users: z.array(
    z.strictObject({
      name,
      roles: z.array(name),
      passwordHash: z.union([z.literal(''), z.string().regex(/^\$2[aby]\$\d\d\$.{53}$/)]),
    }),
  ),
  enable: z.boolean(),
});

/**
 * Reads the file named by `--initial-access-file`: the users, roles and permissions of a new cluster.
 * @throws {@link ClusterError} `flag-refused` with the file and all problems in it
 */
export async function readInitialAccess(path: string): Promise<AccessDeclaration> {
  const refuse = (reason: string, cause: unknown) =>
    new ClusterError('flag-refused', `--initial-access-file ${path}: ${reason}`, {
      path,
      cause,
      hint: '`quorate apply` writes this file; it contains password hashes, never passwords',
    });
  const problem = fileProblem(path, maxBytes);
  if (problem !== undefined) throw refuse(problem, undefined);
  const text = await readFile(path, 'utf8').catch((cause: Error) => {
    throw refuse(readErrorMessages[(cause as NodeJS.ErrnoException).code ?? ''] ?? cause.message, cause);
  });
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (cause) {
    throw refuse('it is not JSON', cause);
  }
  const { success, data, error } = declaration.safeParse(json);
  if (!success)
    throw refuse(
      error.issues.map((issue) => `${issue.path.join('.') || 'the file'}: ${issue.message}`).join('; '),
      error,
    );
  try {
    checkAccessDeclaration(data);
  } catch (cause) {
    if (cause instanceof ClusterError) throw refuse(cause.message, cause);
    throw cause;
  }
  return data;
}
