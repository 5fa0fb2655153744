// Checks the options of a call. In JavaScript nothing else reports a misspelt one, which would be ignored.

import { didYouMean } from '../util/nearest.js';

export interface OptionProblem {
  readonly what: string;
  readonly hint?: string | undefined;
}

/** @param path - the name of the value in messages; empty for the options themselves */
export type Check = (value: unknown, path: string) => OptionProblem | undefined;

/** The compiler requires an entry for each field of the type. */
export type Fields<Options> = { readonly [Name in keyof Options]-?: Check };

const nameOf = (path: string): string => (path === '' ? 'the argument with the options' : `the option "${path}"`);

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const optional: Check = () => undefined;

export const required: Check = (value, path) =>
  value === undefined || value === null ? { what: `${nameOf(path)} is missing` } : undefined;

export const ifGiven =
  (check: Check): Check =>
  (value, path) =>
    value === undefined ? undefined : check(value, path);

export const text: Check = (value, path) =>
  required(value, path) ?? (typeof value === 'string' ? undefined : { what: `${nameOf(path)} must be a string` });

export const listOf =
  (check: Check): Check =>
  (value, path) => {
    if (!Array.isArray(value)) return required(value, path) ?? { what: `${nameOf(path)} must be an array` };
    return value.map((item, at) => check(item, `${path}[${at}]`)).find((problem) => problem !== undefined);
  };

/** An unknown option is reported first, because it is often a missing one, misspelt. */
export function objectWith<Options>(fields: Fields<Options>): Check {
  const checks = new Map<string, Check>(Object.entries(fields));
  const names = [...checks.keys()];
  return (given, path) => {
    // Without any options, the first missing one is named.
    const value = path === '' ? (given ?? {}) : given;
    if (!isObject(value)) return required(value, path) ?? { what: `${nameOf(path)} must be an object` };
    const prefix = path === '' ? '' : `${path}.`;
    const unknown = Object.keys(value).find((name) => !checks.has(name));
    if (unknown !== undefined) {
      const hint = didYouMean(unknown, names) ?? `the options are ${names.join(', ')}`;
      return { what: `unknown option ${JSON.stringify(prefix + unknown)}`, hint };
    }
    for (const [name, check] of checks) {
      const problem = check(value[name], prefix + name);
      if (problem !== undefined) return problem;
    }
    return undefined;
  };
}

/** For a positional argument that is easily mistaken for options. */
export const textArgument =
  (name: string): Check =>
  (value) =>
    typeof value === 'string' ? undefined : { what: `the argument "${name}" must be a string` };

/** The checks of a function's arguments, by position. */
export type Signature = readonly Check[];

type Callable<Result = unknown> = (...args: never[]) => Result;

/** Wraps the functions of one module, which has its own error class. */
export class CallChecker {
  readonly #createError: (message: string, hint: string | undefined) => Error;

  constructor(createError: (message: string, hint: string | undefined) => Error) {
    this.#createError = createError;
  }

  #check(name: string, signature: Signature, args: readonly unknown[]): void {
    for (const [at, check] of signature.entries()) {
      const problem = check(args[at], '');
      if (problem !== undefined) throw this.#createError(`${name}: ${problem.what}`, problem.hint);
    }
  }

  sync<Call extends Callable>(name: string, signature: Signature, call: Call): Call {
    return ((...args) => {
      this.#check(name, signature, args);
      return call(...args);
    }) as Call;
  }

  /** The result rejects instead of throwing. */
  async<Call extends Callable<Promise<unknown>>>(name: string, signature: Signature, call: Call): Call {
    return (async (...args) => {
      this.#check(name, signature, args);
      return call(...args);
    }) as Call;
  }

  /** Replaces asynchronous methods of an object by checked ones. */
  methods<Name extends string>(
    target: Record<NoInfer<Name>, Callable<Promise<unknown>>>,
    signatures: Readonly<Record<Name, Signature>>,
  ): void {
    for (const name of Object.keys(signatures) as Name[])
      target[name] = this.async(name, signatures[name], target[name].bind(target));
  }
}
