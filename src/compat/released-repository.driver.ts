import { err } from '../base/result.ts'
import { RepositoryAdmin } from '../maven/admin/admin.driver.ts'
import type { Backend } from '../maven/index.ts'
import { methodClient, type Principal, type Slice } from '../slice/index.ts'

const NEWER_NEEDED =
  'This operation requires a newer version of the artifact-repo service. To upgrade: aether infra upgrade artifact-repo'

/** Gives an `artifact-repo` of release 0.2.0 the admin methods, on top of its slice methods. */
export function withAdminMethods(slice: Slice): Slice {
  const admin = new RepositoryAdmin()
  const backend = methodClient<Backend>(async (name, input) => {
    // The released jar's search would show everything to a caller who may read only a part.
    const { caller } = input as { caller?: Principal }
    if (caller?.may('read') === false) return err({ kind: 'forbidden', detail: NEWER_NEEDED })
    const method = slice.methods[name]
    if (method !== undefined) return method.invoke(input)
    throw new Error(NEWER_NEEDED)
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
