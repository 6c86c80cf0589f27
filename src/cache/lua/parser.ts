import { Scope, VARIABLES_MAX } from './scope.ts'
import type {
  Call,
  Expression,
  FunctionBody,
  Item,
  Statement,
  Statements,
  Variable,
} from './syntax.ts'
import { TokenReader } from './token-reader.ts'

/** Parses a Lua 5.1 script. Throws a `ScriptFault` on a syntax error. */
export function parse(source: string): FunctionBody {
  return new Parser(source).script()
}

class Parser extends TokenReader {
  #scope = new Scope({ isVariadic: true })

  script(): FunctionBody {
    const statements = this.#statements()
    if (this.token.kind !== 'end') throw this.fault("'<eof>' expected")
    const { captures, slotCount } = this.#scope
    return { parameters: [], isVariadic: true, statements, captures, slotCount }
  }

  #declare(name: string): Variable {
    const variable = this.#scope.declare(name)
    if (variable !== undefined) return variable
    throw this.fault(`function has more than ${VARIABLES_MAX} local variables`)
  }

  #statements(): Statements {
    const statements: Statement[] = []
    while (!this.#isBlockEnd()) {
      const isLast = this.isNext('return') || this.isNext('break')
      statements.push(this.#statement())
      this.accept(';')
      if (isLast) break
    }
    return statements
  }

  #isBlockEnd(): boolean {
    return (
      this.token.kind === 'end' ||
      (this.token.kind === 'word' && BLOCK_END_KEYWORDS.has(this.token.text))
    )
  }

  /** Parses statements in a new variable scope. */
  #block(): Statements {
    const closeScope = this.#scope.begin()
    const statements = this.#statements()
    closeScope()
    return statements
  }

  #body(opener: string, line: number): Statements {
    const body = this.#block()
    this.expectEnd('end', opener, line)
    return body
  }

  #loop(parse: () => Statements): Statements {
    this.#scope.loops++
    const body = parse()
    this.#scope.loops--
    return body
  }

  #statement(): Statement {
    const levels = this.levels
    this.deepen()
    const statement = this.#statementByKeyword()
    this.levels = levels
    return statement
  }

  #statementByKeyword(): Statement {
    const { line } = this.token
    if (this.accept('if')) return this.#if(line)
    if (this.accept('while')) {
      const test = this.#expression()
      this.expect('do')
      return { kind: 'while', test, body: this.#loop(() => this.#body('while', line)) }
    }
    if (this.accept('do')) return { kind: 'do', body: this.#body('do', line) }
    if (this.accept('for')) return this.#for(line)
    if (this.accept('repeat')) return this.#repeat(line)
    if (this.accept('function')) return this.#functionStatement(line)
    if (this.accept('local')) return this.#local()
    if (this.accept('return')) {
      const isEmpty = this.#isBlockEnd() || this.isNext(';')
      return { kind: 'return', values: isEmpty ? [] : this.#expressions() }
    }
    if (!this.accept('break')) return this.#assignmentOrCall()
    if (this.#scope.loops === 0) throw this.fault('no loop to break')
    return { kind: 'break' }
  }

  #if(line: number): Statement {
    const clauses: { test: Expression; body: Statements }[] = []
    do {
      const test = this.#expression()
      this.expect('then')
      clauses.push({ test, body: this.#block() })
    } while (this.accept('elseif'))
    const otherwise = this.accept('else') ? this.#block() : []
    this.expectEnd('end', 'if', line)
    return { kind: 'if', clauses, otherwise }
  }

  #for(line: number): Statement {
    const names = [this.name()]
    const isRange = this.accept('=')
    if (!isRange) {
      while (this.accept(',')) names.push(this.name())
      if (!this.accept('in')) throw this.fault("'=' or 'in' expected")
    }
    const values = this.#expressions()
    if (isRange && values.length < 2) throw this.fault("',' expected")
    if (isRange && values.length > 3) throw this.fault("'do' expected")
    this.expect('do')
    const closeScope = this.#scope.begin()
    const variables = names.map((name) => this.#declare(name))
    const body = this.#loop(() => this.#body('for', line))
    closeScope()
    return isRange
      ? { kind: 'for', variable: variables[0] as Variable, range: values, body, line }
      : { kind: 'each', variables, values, body, line }
  }

  /** Parses `repeat ... until`. The condition can see the body's local variables. */
  #repeat(line: number): Statement {
    const closeScope = this.#scope.begin()
    const body = this.#loop(() => this.#statements())
    this.expectEnd('until', 'repeat', line)
    const test = this.#expression()
    closeScope()
    return { kind: 'repeat', test, body }
  }

  /** Parses a function statement such as `function a.b:c()`. */
  #functionStatement(line: number): Statement {
    let target = this.#scope.resolve(this.name(), line)
    let isMethod = false
    while (!isMethod && (this.isNext('.') || this.isNext(':'))) {
      isMethod = this.take().text === ':'
      const key: Expression = { kind: 'constant', value: this.name() }
      target = { kind: 'index', object: target, key, line }
    }
    const value = this.#function(line, isMethod ? ['self'] : [])
    return { kind: 'assign', targets: [target], values: [value], line }
  }

  #local(): Statement {
    const { line } = this.token
    if (this.accept('function')) {
      const variable = this.#declare(this.name())
      return { kind: 'local function', variable, value: this.#function(line) }
    }
    const names = [this.name()]
    while (this.accept(',')) names.push(this.name())
    // The new variables are not in scope in their own initialisers.
    const values = this.accept('=') ? this.#expressions() : []
    return { kind: 'local', variables: names.map((name) => this.#declare(name)), values }
  }

  #assignmentOrCall(): Statement {
    const first = this.#suffixedExpression()
    if (first.kind === 'call') return { kind: 'call', call: first }
    const targets: Expression[] = [first]
    while (this.accept(',')) targets.push(this.#suffixedExpression())
    if (!this.isNext('=') || targets.some(({ kind }) => !ASSIGNABLE_KINDS.has(kind))) {
      const isLastAssignable = ASSIGNABLE_KINDS.has(targets.at(-1)?.kind ?? '')
      throw this.fault(isLastAssignable ? "'=' expected" : 'syntax error')
    }
    this.take()
    const values = this.#expressions()
    return { kind: 'assign', targets, values, line: this.line }
  }

  /** Parses a function's parameters and body. A method has the implicit parameter `self`. */
  #function(line: number, implicitParameters: readonly string[] = []): Expression {
    this.expect('(')
    const names = [...implicitParameters]
    let isVariadic = false
    while (!this.isNext(')')) {
      isVariadic = this.accept('...')
      if (isVariadic) break
      names.push(this.name())
      if (!this.accept(',')) break
      if (this.isNext(')')) throw this.fault("<name> or '...' expected")
    }
    this.expect(')')
    const outer = this.#scope
    const scope = new Scope({ isVariadic, outer })
    this.#scope = scope
    const parameters = names.map((name) => this.#declare(name))
    const statements = this.#body('function', line)
    this.#scope = outer
    const { captures, slotCount } = scope
    return { kind: 'function', body: { parameters, isVariadic, statements, captures, slotCount } }
  }

  #expressions(): Expression[] {
    const values = [this.#expression()]
    while (this.accept(',')) values.push(this.#expression())
    return values
  }

  /** Parses an expression, including all operators with a precedence above `minPrecedence`. */
  #expression(minPrecedence = 0): Expression {
    const levels = this.levels
    this.deepen()
    let left = this.#operand()
    for (;;) {
      const { kind, text: operator } = this.token
      const precedences = kind === 'text' ? undefined : PRECEDENCES.get(operator)
      if (precedences === undefined) break
      const [leftPrecedence, rightPrecedence] = precedences
      if (leftPrecedence <= minPrecedence) break
      this.take()
      this.deepen()
      const right = this.#expression(rightPrecedence)
      left = { kind: 'binary', operator, left, right, line: this.line }
    }
    this.levels = levels
    return left
  }

  #operand(): Expression {
    const { kind, text } = this.token
    const isUnary = (kind === 'sign' || kind === 'word') && UNARY_OPERATORS.has(text)
    if (!isUnary) return this.#simpleExpression()
    this.take()
    const operand = this.#expression(UNARY_PRECEDENCE)
    if (text === '-' && operand.kind === 'constant' && typeof operand.value === 'number') {
      return { kind: 'constant', value: -operand.value }
    }
    return { kind: 'unary', operator: text, operand, line: this.line }
  }

  #simpleExpression(): Expression {
    const { kind, text, number, line } = this.token
    if (kind === 'number' || kind === 'text') {
      this.take()
      return { kind: 'constant', value: kind === 'number' ? number : text }
    }
    if (kind === 'word' && CONSTANTS.has(text)) {
      this.take()
      return { kind: 'constant', value: CONSTANTS.get(text) }
    }
    if (this.accept('function')) return this.#function(line)
    if (this.isNext('{')) return this.#table()
    if (!this.isNext('...')) return this.#suffixedExpression()
    if (!this.#scope.isVariadic) {
      throw this.fault("cannot use '...' outside a vararg function")
    }
    this.take()
    return { kind: 'rest' }
  }

  #table(): Expression {
    const { line } = this.take()
    const items: Item[] = []
    while (!this.isNext('}')) {
      items.push(this.#item())
      if (!this.accept(',') && !this.accept(';')) break
    }
    this.expectEnd('}', '{', line)
    return { kind: 'table', items, line }
  }

  #item(): Item {
    if (this.accept('[')) {
      const key = this.#expression()
      this.expect(']')
      this.expect('=')
      return { key, value: this.#expression() }
    }
    if (this.token.kind === 'name' && this.isAfterNext('=')) {
      const key: Expression = { kind: 'constant', value: this.name() }
      this.take()
      return { key, value: this.#expression() }
    }
    return { value: this.#expression() }
  }

  /** Parses a variable or a parenthesized expression, with all indexes and calls that follow it. */
  #suffixedExpression(): Expression {
    const levels = this.levels
    let value = this.#prefixExpression()
    for (;;) {
      this.deepen()
      if (this.accept('.')) {
        const key: Expression = { kind: 'constant', value: this.name() }
        value = { kind: 'index', object: value, key, line: this.line }
      } else if (this.accept('[')) {
        const key = this.#expression()
        this.expect(']')
        value = { kind: 'index', object: value, key, line: this.line }
      } else if (this.accept(':')) {
        const method = this.name()
        value = this.#call(value, method)
      } else if (this.#isCall()) {
        value = this.#call(value)
      } else {
        this.levels = levels
        return value
      }
    }
  }

  #prefixExpression(): Expression {
    const { line, kind } = this.token
    if (kind === 'name') return this.#scope.resolve(this.take().text, line)
    if (!this.accept('(')) throw this.fault('unexpected symbol')
    const inner = this.#expression()
    this.expectEnd(')', '(', line)
    return { kind: 'single', inner }
  }

  #isCall(): boolean {
    return this.token.kind === 'text' || this.isNext('(') || this.isNext('{')
  }

  #call(callee: Expression, method?: string): Call {
    const { line } = this.token
    if (!this.#isCall()) throw this.fault('function arguments expected')
    if (!this.isNext('(')) {
      // A single string or table argument needs no parentheses.
      return { kind: 'call', callee, method, args: [this.#simpleExpression()], line }
    }
    if (line !== this.line) {
      throw this.fault('ambiguous syntax (function call x new statement)')
    }
    this.take()
    const args = this.isNext(')') ? [] : this.#expressions()
    this.expectEnd(')', '(', line)
    return { kind: 'call', callee, method, args, line }
  }
}

const BLOCK_END_KEYWORDS = new Set(['end', 'else', 'elseif', 'until'])
const ASSIGNABLE_KINDS = new Set(['local', 'outer', 'global', 'index'])
const CONSTANTS = new Map([
  ['nil', undefined],
  ['true', true],
  ['false', false],
])
const UNARY_OPERATORS = new Set(['not', '#', '-'])
const UNARY_PRECEDENCE = 8
/** Left and right precedence of each binary operator. */
const PRECEDENCES = new Map<string, readonly [left: number, right: number]>([
  ['or', [1, 1]],
  ['and', [2, 2]],
  ...['<', '>', '<=', '>=', '~=', '=='].map((operator) => [operator, [3, 3]] as const),
  ['..', [5, 4]],
  ...['+', '-'].map((operator) => [operator, [6, 6]] as const),
  ...['*', '/', '%'].map((operator) => [operator, [7, 7]] as const),
  ['^', [10, 9]],
])
