/** The modules of a release, as `g:a:v`. */
export type Release = readonly string[]

/** Describes the modules that a request has left as they are, if there are any. */
export function otherModulesOf(root: string | undefined, artifacts: readonly string[] = []) {
  return root === undefined || artifacts.length === 0 ? undefined : { root, artifacts }
}
