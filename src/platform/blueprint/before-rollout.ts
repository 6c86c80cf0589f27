import * as z from 'zod'
import { sliceNameOf } from './artifact.ts'
import type { Fault } from './fault.ts'
import { Duration } from './quantities.ts'
import { NAMED_PORT, Variables } from './slice.ts'
import type { SliceSpec } from './slice-spec.ts'

/** The task that must succeed before a revision's instances start. */
export type BeforeRollout = {
  readonly slice: string
  readonly args: readonly string[]
  /** Variables in addition to the slice's. Undefined if there are none, as in older records. */
  readonly env?: SliceSpec['env'] | undefined
  readonly timeoutMs?: number | undefined
}

const Argument = z
  .string('must be a string in quotes')
  .refine((text) => !text.includes('\0'), 'must not contain a NUL character')

export const BeforeRolloutSettings = z.strictObject({
  /** The slice whose jar, settings and secrets the task uses. Optional if there is only one slice. */
  slice: z.string('must be a slice name').optional(),
  /** Command-line arguments, which replace the slice's `args`. */
  args: z.array(Argument).default([]),
  /** Variables that add to or override the slice's `env`. `secret:<name>` refers to a secret. */
  env: Variables.default({}),
  /** How long the task may run before it is stopped and the rollout fails. No limit by default. */
  timeout: z.optional(Duration),
})

/** Resolves `[before_rollout]`, which may refer to its slice by name or by artifactId. */
export function beforeRolloutOf(
  { slice, args, env, timeout }: z.output<typeof BeforeRolloutSettings>,
  slices: readonly SliceSpec[],
): BeforeRollout | Fault {
  const found = chooseSlice(slice === undefined ? undefined : sliceNameOf(slice), slices)
  if (found !== undefined) {
    const detail = unknownPortIn(env, found)
    if (detail !== undefined) return { path: ['before_rollout', 'env'], detail }
    const hasVariables = Object.keys(env).length > 0
    return { slice: found.name, args, env: hasVariables ? env : undefined, timeoutMs: timeout }
  }
  const names = slices.map(({ name }) => name).join(', ') || 'none'
  if (slice === undefined) {
    const detail = `[before_rollout] must name its slice with slice = "…"; available: ${names}`
    return { path: ['before_rollout'], detail }
  }
  const detail = `there is no slice "${slice}"; available: ${names}`
  return { path: ['before_rollout', 'slice'], detail }
}

/** Returns the slice with this name or, without a name, the only slice. */
export function chooseSlice<Slice extends SliceSpec>(
  name: string | undefined,
  slices: readonly Slice[],
): Slice | undefined {
  if (name !== undefined) return slices.find((slice) => slice.name === name)
  return slices.length === 1 ? slices[0] : undefined
}

/** Returns an error message if a task's variables refer to a port that its slice does not have. */
export function unknownPortIn(env: SliceSpec['env'], slice: SliceSpec): string | undefined {
  const unknown = Object.values(env)
    .flatMap((text) => [...text.matchAll(NAMED_PORT)])
    .find(([, port = '']) => !slice.ports?.includes(port))
  return unknown && `${slice.name} has no port "${unknown[1]}": add it to the slice's "ports"`
}
