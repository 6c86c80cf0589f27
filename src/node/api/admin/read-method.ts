import type * as z from 'zod/mini'
import type { AdminMethod, AdminSpec, Principal } from '../../../slice/index.ts'

/** A service that runs inside the node. */
export type InlineService = { readonly adminMethods: readonly AdminMethod[] }

const NODE_PRINCIPAL: Principal = { name: 'aether', isAnonymous: false, may: () => true }

/**
 * Calls a read-only admin method on behalf of the node, without a permission check. A method that
 * filters its results by caller uses `principal`. Returns undefined if the call fails.
 */
export async function readMethod<Input extends z.ZodMiniType, Output extends z.ZodMiniType>(
  service: InlineService,
  spec: AdminSpec<Input, Output>,
  input: z.input<Input>,
  principal = NODE_PRINCIPAL,
): Promise<z.output<Output> | undefined> {
  const method = service.adminMethods.find((each) => each.describe().name === spec.name)
  const { signal } = new AbortController()
  const call = { principal, signal, progress: () => {}, audit: async () => {} }
  const result = await method?.invoke(input, call)
  return result?.ok ? spec.output.safeParse(result.value).data : undefined
}
