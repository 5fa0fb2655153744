import { isChanging } from '../../wizard/operations/steps/context.ts';
import type { ParsedCommand } from '../../wizard/ui/cli/command.ts';

/** Whether the command changes something in any of its modes. Effects depend on options only in such a command. */
export const mayChange = ({ effects = {} }: ParsedCommand): boolean =>
  typeof effects === 'function' || isChanging(effects);
