// Checks the arguments of a call. In JavaScript nothing else reports a misspelt option, which would be ignored.

import * as z from 'zod';
// `z.core` would bring all of zod's translations into the bundle.
import { toDotPath } from 'zod/v4/core';
import { didYouMean } from '../util/nearest.ts';

/** The compiler requires a schema for each field of the type. */
export type Fields<Options> = { readonly [Name in keyof Options]-?: z.ZodType };

export const optional = z.unknown().optional();

export const required = z.custom((value) => value !== undefined && value !== null);

/** The message for an unknown field is a hint, which names the nearest known field or all of them. */
export function objectWith<Options>(fields: Fields<Options>): z.ZodType {
  const names = Object.keys(fields);
  const hintFor = ([unknown = '']: readonly string[]): string =>
    didYouMean(unknown, names) ?? `the options are ${names.join(', ')}`;
  return z.strictObject(fields, {
    error: (issue) => (issue.code === 'unrecognized_keys' ? hintFor(issue.keys) : undefined),
  });
}

/** Like a union, but reports only the problems with the one schema that the value is meant for. */
export const chosenBy = (choose: (value: unknown) => z.ZodType): z.ZodType =>
  z.any().superRefine((value, context) => {
    for (const issue of issuesOf(choose(value), value)) context.addIssue({ ...issue });
  });

/** For a positional argument that is easily mistaken for options. */
export const textArgument = (name: string): z.ZodType =>
  z.custom((value) => typeof value === 'string', { params: { what: `the argument "${name}" must be a string` } });

const issuesOf = (schema: z.ZodType, value: unknown): readonly z.core.$ZodIssue[] =>
  schema.safeParse(value, { reportInput: true }).error?.issues ?? [];

interface Problem {
  readonly what: string;
  readonly hint?: string | undefined;
}

const typeNames: Readonly<Record<string, string>> = { string: 'a string', array: 'an array', object: 'an object' };

function describe(issue: z.core.$ZodIssue): Problem {
  if (issue.code === 'unrecognized_keys') {
    const path = toDotPath([...issue.path, ...issue.keys.slice(0, 1)]);
    return { what: `unknown option ${JSON.stringify(path)}`, hint: issue.message };
  }
  const path = toDotPath(issue.path);
  const subject = path === '' ? 'the argument with the options' : `the option "${path}"`;
  const { what, fault, hint } = (issue.code === 'custom' && issue.params) || {};
  if (what !== undefined || fault !== undefined) return { what: what ?? `${subject} ${fault}`, hint };
  const isOfWrongType = issue.code === 'invalid_type' && issue.input !== undefined && issue.input !== null;
  return { what: isOfWrongType ? `${subject} must be ${typeNames[issue.expected]}` : `${subject} is missing` };
}

/** An unknown option is reported first, because it is often a missing one, misspelt. */
function firstProblem(schema: z.ZodType, argument: unknown): Problem | undefined {
  if (schema.safeParse(argument).success) return undefined;
  // Without any options, the first missing one is named.
  const issues = issuesOf(schema, argument ?? {});
  const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? issues[0];
  return issue && describe(issue);
}

/** The schemas of a function's arguments, by position. */
type Signature = readonly z.ZodType[];

type Callable<Result = unknown> = (...args: never[]) => Result;

/** Wraps the functions of one module, which has its own error class. */
export class CallChecker {
  readonly #createError: (message: string, hint: string | undefined) => Error;

  constructor(createError: (message: string, hint: string | undefined) => Error) {
    this.#createError = createError;
  }

  #check(name: string, signature: Signature, args: readonly unknown[]): void {
    for (const [at, schema] of signature.entries()) {
      const problem = firstProblem(schema, args[at]);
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
