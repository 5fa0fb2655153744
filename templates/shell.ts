// What every process needs of templates/ (`#templates/shell`). The main entry point would load a YAML library too.
export { quoteShellIfNeeded } from './quoting.js';
export { completionSubcommand } from './shell-completion.js';
