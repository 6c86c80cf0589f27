import { err, ok } from '../base/result.ts'
import { RepositoryAdmin } from '../maven/admin/admin.driver.ts'
import type { Backend } from '../maven/index.ts'
import { methodClient, type Principal, type Slice } from '../slice/index.ts'

const UPGRADE_REQUIRED =
  'This operation requires a newer version of the artifact-repo service. To upgrade: aether infra upgrade artifact-repo'

/** Adds admin methods to a 0.2.0 `artifact-repo`, implemented on top of its slice methods. */
export function withAdminMethods(slice: Slice): Slice {
  const admin = new RepositoryAdmin()
  const backend = methodClient<Backend>(async (name, input) => {
    // The 0.2.0 search would show everything to a caller who may read only some repositories.
    const { caller } = input as { caller?: Principal }
    if (caller?.may('read') === false) return err({ kind: 'forbidden', detail: UPGRADE_REQUIRED })
    const method = slice.methods[name]
    if (method !== undefined) return method.invoke(input)
    // Every export asks for the sources to add, and must still work.
    if (name === 'mirrorSources') return ok({ sources: false, unrecorded: [] })
    throw new Error(UPGRADE_REQUIRED)
  })
  return {
    settings: slice.settings,
    methods: slice.methods,
    admin: admin.methods,
    async start(context) {
      await slice.start(context)
      admin.open(context, backend)
    },
    stop() {
      admin.close()
      return slice.stop()
    },
  }
}
