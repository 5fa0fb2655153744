// The types of the values that commander parses, inferred from its syntax for options and arguments.

/** `dry-run` -> `dryRun` */
type CamelCase<Name> = Name extends `${infer First}-${infer Rest}` ? `${First}${Capitalize<CamelCase<Rest>>}` : Name;

/** `-y, --yes` -> `yes`, `--key-type <type>` -> `keyType`, `--no-color` -> `color` */
type OptionName<Syntax> = Syntax extends `${string}--no-${infer Name}`
  ? CamelCase<Name>
  : Syntax extends `${string}--${infer Name} ${string}`
    ? CamelCase<Name>
    : Syntax extends `${string}--${infer Name}`
      ? CamelCase<Name>
      : never;

/** An option with an `[optional]` value is true if the value is omitted. */
type OptionValue<Syntax> = Syntax extends `${string}...>`
  ? readonly string[]
  : Syntax extends `${string}>`
    ? string
    : Syntax extends `${string}]`
      ? string | true
      : boolean;

/** `'--dry-run' | '--out <file>'` -> `{ dryRun?: boolean; out?: string }` */
export type OptionValues<Syntax extends string> = {
  readonly [Each in Syntax as OptionName<Each>]?: OptionValue<Each> | undefined;
};

type WithoutDots<Name> = Name extends `${infer Bare}...` ? Bare : Name;
type ArgumentValue<Syntax> = Syntax extends `${string}...${string}` ? readonly string[] : string;

/** `'<name>' | '[roles...]'` -> `{ name: string; roles?: readonly string[] }` */
export type ArgumentValues<Syntax extends string> = {
  readonly [Each in Syntax as Each extends `<${infer Name}>` ? WithoutDots<Name> : never]: ArgumentValue<Each>;
} & {
  readonly [Each in Syntax as Each extends `[${infer Name}]` ? WithoutDots<Name> : never]?:
    | ArgumentValue<Each>
    | undefined;
};
