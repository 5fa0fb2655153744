// Commands that several messages suggest.

import { quoteShellIfNeeded } from '#templates';

export const pullHint = (dir: string): string =>
  `quorate pull --identity KEY --dir ${quoteShellIfNeeded(dir)} fetches the newest copy`;

export const newFingerprintHint = (dir: string): string =>
  `if another administrator has replaced the keys, ask for the new fingerprint and put it in your key file; then ${pullHint(dir)}`;

export const upCommandLine = (dir: string): string => `quorate up --detach --dir ${quoteShellIfNeeded(dir)}`;
