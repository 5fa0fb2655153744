/** The position of a value in a plan: `['members', 1, 'host']`. */
export type PlanPath = readonly (string | number)[];

/** What is wrong, and what to do about it. */
export interface Finding {
  readonly what: string;
  readonly hint?: string | undefined;
}

/** An error with its position in the plan, and in the file if the plan was read from one. */
export interface PlanFinding extends Finding {
  readonly path: PlanPath;
  /** A plan with warnings can be used. */
  readonly severity: 'error' | 'warning';
  /** For a warning that only the commands which review the whole plan print. */
  readonly isMinor?: true;
  readonly hasNoEffect?: true;
  readonly file?: string;
  /** From 1. */
  readonly line?: number;
  readonly column?: number;
}

const of =
  (severity: PlanFinding['severity']) =>
  (path: PlanPath, what: string, hint?: string): PlanFinding => ({ what, hint, path, severity });

export const errorFinding = of('error');
export const warningFinding = of('warning');

/** @param when - `with run: local` */
export const unusedFieldFinding = (path: PlanPath, when: string): PlanFinding => ({
  ...warningFinding(path, `has no effect ${when}`),
  hasNoEffect: true,
});

/** `members[1].host` */
export function formatPlanPath(path: PlanPath): string {
  return path.reduce<string>(
    (text, step) => (typeof step === 'number' ? `${text}[${step}]` : text === '' ? step : `${text}.${step}`),
    '',
  );
}

/** `quorate.yaml:7:5: members[1].host: what is wrong` */
export function formatPlanFinding(finding: PlanFinding): string {
  const location = [finding.file, finding.line, finding.column].filter((part) => part !== undefined).join(':');
  return [location, formatPlanPath(finding.path), finding.what].filter((part) => part !== '').join(': ');
}
