import * as z from 'zod'
import { sliceNameOf } from './artifact.ts'
import type { Fault } from './fault.ts'
import type { SliceSpec } from './slice-spec.ts'

/** The task that must succeed before a revision's instances start. */
export type BeforeRollout = { readonly slice: string; readonly args: readonly string[] }

const Argument = z
  .string('must be a string in quotes')
  .refine((text) => !text.includes('\0'), 'must not contain a NUL character')

export const BeforeRolloutSettings = z.strictObject({
  /** The slice whose jar, settings and secrets the task uses. Optional if there is only one slice. */
  slice: z.string('must be a slice name').optional(),
  /** Command-line arguments, which replace the slice's `args`. */
  args: z.array(Argument).default([]),
})

/** Resolves `[before_rollout]`, which may refer to its slice by name or by artifactId. */
export function beforeRolloutOf(
  { slice, args }: z.output<typeof BeforeRolloutSettings>,
  slices: readonly SliceSpec[],
): BeforeRollout | Fault {
  const found = chooseSlice(slice === undefined ? undefined : sliceNameOf(slice), slices)
  if (found !== undefined) return { slice: found.name, args }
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
