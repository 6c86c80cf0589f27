import type * as z from 'zod/mini'
import type { AdminMethod, AdminSpec, Principal } from '../../../slice/index.ts'

/** A service inside the node. */
export type InlineService = { readonly adminMethods: readonly AdminMethod[] }

const THE_NODE: Principal = { name: 'aether', isAnonymous: false, may: () => true }

/**
 * Calls a read-only admin method for the node's own use, without checking its right. A method that
 * filters by its caller does so for `principal`. Undefined when the service does not answer.
 */
export async function readMethod<Input extends z.ZodMiniType, Output extends z.ZodMiniType>(
  service: InlineService,
  spec: AdminSpec<Input, Output>,
  input: z.input<Input>,
  principal = THE_NODE,
): Promise<z.output<Output> | undefined> {
  const method = service.adminMethods.find((it) => it.describe().name === spec.name)
  const { signal } = new AbortController()
  const call = { principal, signal, progress: () => {}, audit: async () => {} }
  const result = await method?.invoke(input, call)
  return result?.ok ? spec.output.safeParse(result.value).data : undefined
}
