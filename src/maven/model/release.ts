/** A release with several modules, as seen from one of its versions. All names are `g:a:v`. */
export type Release = {
  /** The version itself, its modules, and the artifacts that inherit from it. */
  readonly modules: readonly string[]
  /** The topmost parent, and the `modules` of that. */
  readonly root: string
  readonly all: readonly string[]
}

/** Describes the modules that a request has left as they are, if there are any. */
export function otherModulesOf(root: string | undefined, artifacts: readonly string[] = []) {
  return root === undefined || artifacts.length === 0 ? undefined : { root, artifacts }
}
