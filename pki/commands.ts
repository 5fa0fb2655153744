// The commands that hints suggest (`#pki/commands`). This module does not know how Quorate was called, so the wizard
// supplies the renderer. It is an entry point of its own, so that this loads nothing else.

type CommandRenderer = (words: string) => string;

let render: CommandRenderer = (words) => `quorate ${words}`;

export function setCommandRenderer(renderer: CommandRenderer): void {
  render = renderer;
}

/** @example command('cert renew') // quorate cert renew --dir prod */
export const command: CommandRenderer = (words) => render(words);

/** A path as one word of a shell command. */
export const shellWord = (path: string): string =>
  /^[\w./:=@%+-]+$/.test(path) ? path : `'${path.replaceAll("'", `'\\''`)}'`;
