import which from 'which';

/** Undefined when PATH has no such program. */
export const findInPath = async (program: string): Promise<string | undefined> =>
  (await which(program, { nothrow: true })) ?? undefined;
