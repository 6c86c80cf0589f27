/** A local variable: its place among those of its function. */
export type Variable = {
  readonly name: string
  readonly slot: number
  /**
   * A function inside uses it too, so that it has to outlive the call. Known when the script is
   * parsed.
   */
  isCaptured: boolean
}

/**
 * A variable of a function around this one: one of its own, or one that it has from further out.
 */
export type Capture = { readonly name: string; readonly from: Variable | number }

export type Expression =
  | { readonly kind: 'constant'; readonly value: undefined | boolean | number | string }
  | { readonly kind: 'local'; readonly variable: Variable }
  /** A variable from outside, by its place among the captures. */
  | { readonly kind: 'outer'; readonly name: string; readonly place: number }
  | { readonly kind: 'global'; readonly name: string; readonly line: number }
  | { readonly kind: 'rest' }
  /** In parentheses, which leave one value of several. */
  | { readonly kind: 'single'; readonly of: Expression }
  | Index
  | Call
  | { readonly kind: 'function'; readonly body: FunctionBody }
  | TableConstructor
  | Unary
  | Binary

export type Index = {
  readonly kind: 'index'
  readonly of: Expression
  readonly key: Expression
  readonly line: number
}

export type Call = {
  readonly kind: 'call'
  readonly of: Expression
  /** Called with a colon. */
  readonly method?: string | undefined
  readonly args: readonly Expression[]
  readonly line: number
}

export type TableConstructor = {
  readonly kind: 'table'
  readonly items: readonly Item[]
  readonly line: number
}

export type Item = { readonly key?: Expression | undefined; readonly value: Expression }

export type Unary = {
  readonly kind: 'unary'
  readonly sign: string
  readonly of: Expression
  readonly line: number
}

export type Binary = {
  readonly kind: 'binary'
  readonly sign: string
  readonly left: Expression
  readonly right: Expression
  readonly line: number
}

export type FunctionBody = {
  readonly parameters: readonly Variable[]
  readonly isVariadic: boolean
  readonly statements: Statements
  readonly captures: readonly Capture[]
  readonly slotCount: number
}

export type Statement =
  | {
      readonly kind: 'local'
      readonly variables: readonly Variable[]
      readonly values: readonly Expression[]
    }
  /** A function that can call itself. */
  | { readonly kind: 'local function'; readonly variable: Variable; readonly value: Expression }
  | {
      readonly kind: 'assign'
      readonly targets: readonly Expression[]
      readonly values: readonly Expression[]
      readonly line: number
    }
  | { readonly kind: 'call'; readonly call: Call }
  | {
      readonly kind: 'if'
      readonly clauses: readonly { readonly test: Expression; readonly body: Statements }[]
      readonly otherwise: Statements
    }
  | Loop
  | { readonly kind: 'do'; readonly body: Statements }
  | { readonly kind: 'return'; readonly values: readonly Expression[] }
  | { readonly kind: 'break' }

export type Loop =
  | { readonly kind: 'while' | 'repeat'; readonly test: Expression; readonly body: Statements }
  | {
      readonly kind: 'for'
      readonly variable: Variable
      readonly range: readonly Expression[]
      readonly body: Statements
      readonly line: number
    }
  | {
      readonly kind: 'each'
      readonly variables: readonly Variable[]
      readonly values: readonly Expression[]
      readonly body: Statements
      readonly line: number
    }

export type Statements = readonly Statement[]
