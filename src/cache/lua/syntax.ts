/** A local variable. `slot` is its index among the variables of its function. */
export type Variable = {
  readonly name: string
  readonly slot: number
  /**
   * True if an inner function uses the variable, so that it must outlive the call. Set during
   * parsing.
   */
  isCaptured: boolean
}

/**
 * A variable captured from the enclosing function. `from` is a local variable of that function, or
 * an index into that function's own captures.
 */
export type Capture = { readonly name: string; readonly from: Variable | number }

export type Expression =
  | { readonly kind: 'constant'; readonly value: undefined | boolean | number | string }
  | { readonly kind: 'local'; readonly variable: Variable }
  /** A variable of an enclosing function, by its index in `FunctionBody.captures`. */
  | { readonly kind: 'outer'; readonly name: string; readonly upvalueIndex: number }
  | { readonly kind: 'global'; readonly name: string; readonly line: number }
  | { readonly kind: 'rest' }
  /** A parenthesized expression, which truncates multiple values to one. */
  | { readonly kind: 'single'; readonly inner: Expression }
  | Index
  | Call
  | { readonly kind: 'function'; readonly body: FunctionBody }
  | TableConstructor
  | Unary
  | Binary

export type Index = {
  readonly kind: 'index'
  readonly object: Expression
  readonly key: Expression
  readonly line: number
}

export type Call = {
  readonly kind: 'call'
  /** The function, or the receiver of a method call. */
  readonly callee: Expression
  /** Method name, for a call with a colon. */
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
  readonly operator: string
  readonly operand: Expression
  readonly line: number
}

export type Binary = {
  readonly kind: 'binary'
  readonly operator: string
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
  /** `local function`, whose name is in scope in its own body. */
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
