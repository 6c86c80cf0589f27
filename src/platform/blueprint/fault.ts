/** An error at the key `path` of a blueprint file. `detail` explains what is allowed. */
export type Fault = { readonly path: readonly string[]; readonly detail: string }
