import { accessSync, constants } from 'node:fs';

export const isPermissionError = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && (error.code === 'EACCES' || error.code === 'EPERM');

/** Whether this process may not read a path. The program that uses the file may run as another user. */
export function isReadDenied(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return false;
  } catch (error) {
    return isPermissionError(error);
  }
}
