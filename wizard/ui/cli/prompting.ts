// Keeps progress output off the screen while a prompt may be on it. The state is global, like the process's terminal.

import { eraseLiveLines } from './live-lines.ts';

let openPrompts = 0;
let onChange: (() => void) | undefined;

export const isPrompting = (): boolean => openPrompts > 0;

/** Sets the function that is called before and after each prompt. */
export function watchPrompts(listener: () => void): void {
  onChange = listener;
}

/** Runs a prompt, or a program that may show one. Calls may overlap. */
export async function whilePrompting<Result>(work: () => Promise<Result>): Promise<Result> {
  eraseLiveLines();
  openPrompts += 1;
  onChange?.();
  try {
    return await work();
  } finally {
    openPrompts -= 1;
    onChange?.();
  }
}
