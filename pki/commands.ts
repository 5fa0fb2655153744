// Renders the commands that hints suggest. The pki module does not know how Quorate was invoked, so the wizard supplies
// the renderer. This file is a separate entry point (`#pki/commands`), so that importing it loads nothing else.

type CommandRenderer = (words: string) => string;

let render: CommandRenderer = (words) => `quorate ${words}`;

export function setCommandRenderer(renderer: CommandRenderer): void {
  render = renderer;
}

/**
 * Returns a Quorate command as the user has to type it.
 * @example
 * command('cert renew') // quorate cert renew --dir prod
 */
export const command: CommandRenderer = (words) => render(words);
