import { WizardError } from './errors.ts';

/**
 * Checks all items in turn, so that the user learns of all mistakes at once.
 * @throws {@link WizardError} with the code of the first mistake, and the messages and hints of all.
 */
export async function checkEach<Item>(
  items: readonly Item[],
  check: (item: Item) => Promise<void> | void,
): Promise<void> {
  const mistakes: WizardError[] = [];
  for (const item of items) {
    try {
      await check(item);
    } catch (error) {
      if (!(error instanceof WizardError) || error.code === 'cancelled') throw error;
      mistakes.push(error);
    }
  }
  const [first, ...others] = mistakes;
  if (first === undefined) return;
  if (others.length === 0) throw first;
  const hints = new Set(mistakes.flatMap(({ hint }) => hint ?? []));
  throw new WizardError(first.code, mistakes.map(({ message }) => message).join('; '), { hint: [...hints].join('; ') });
}
