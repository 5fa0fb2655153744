import { homedir } from 'node:os';
import { join } from 'node:path';

/** Where downloads and compiled code are kept. */
export const cacheFolder = (): string => join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'quorate');
