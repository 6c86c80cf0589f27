/** A fault at `path` in the file, in a sentence that says what is allowed. */
export type Fault = { readonly path: readonly string[]; readonly detail: string }
