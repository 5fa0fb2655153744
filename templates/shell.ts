// The small part of templates/ that every Quorate process needs. It is a separate entry point (`#templates/shell`),
// because the main entry point also loads a YAML library.
export { quoteShellIfNeeded } from './quoting.ts';
export { completionSubcommand } from './shell-completion.ts';
