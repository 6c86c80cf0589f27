import { RepositoryAdmin } from '../maven/admin/admin.driver.ts'
import type { Backend } from '../maven/index.ts'
import { methodClient, type Slice } from '../slice/index.ts'

/** Gives an `artifact-repo` of release 0.2.0 the admin methods, on top of its slice methods. */
export function withAdminMethods(slice: Slice): Slice {
  const admin = new RepositoryAdmin()
  const backend = methodClient<Backend>(async (name, input) => {
    const method = slice.methods[name]
    if (method !== undefined) return method.invoke(input)
    throw new Error('This needs a newer artifact-repo: aether infra upgrade artifact-repo')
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
