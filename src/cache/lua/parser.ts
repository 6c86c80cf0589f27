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

/** Reads a script in Lua 5.1. Throws a `ScriptFault`. */
export function parse(source: string): FunctionBody {
  return new Parser(source).script()
}

class Parser extends TokenReader {
  #scope = new Scope(true)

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
      this.takes(';')
      if (isLast) break
    }
    return statements
  }

  #isBlockEnd(): boolean {
    return this.token.kind === 'end' || (this.token.kind === 'word' && ENDS.has(this.token.text))
  }

  /** Statements with variables of their own. */
  #block(): Statements {
    const end = this.#scope.begin()
    const statements = this.#statements()
    end()
    return statements
  }

  #body(beginning: string, line: number): Statements {
    const body = this.#block()
    this.expectEnd('end', beginning, line)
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
    const statement = this.#anyStatement()
    this.levels = levels
    return statement
  }

  #anyStatement(): Statement {
    const { line } = this.token
    if (this.takes('if')) return this.#if(line)
    if (this.takes('while')) {
      const test = this.#expression()
      this.expect('do')
      return { kind: 'while', test, body: this.#loop(() => this.#body('while', line)) }
    }
    if (this.takes('do')) return { kind: 'do', body: this.#body('do', line) }
    if (this.takes('for')) return this.#for(line)
    if (this.takes('repeat')) return this.#repeat(line)
    if (this.takes('function')) return this.#functionStatement(line)
    if (this.takes('local')) return this.#local()
    if (this.takes('return')) {
      const isEmpty = this.#isBlockEnd() || this.isNext(';')
      return { kind: 'return', values: isEmpty ? [] : this.#expressions() }
    }
    if (!this.takes('break')) return this.#assignment()
    if (this.#scope.loops === 0) throw this.fault('no loop to break')
    return { kind: 'break' }
  }

  #if(line: number): Statement {
    const clauses: { test: Expression; body: Statements }[] = []
    do {
      const test = this.#expression()
      this.expect('then')
      clauses.push({ test, body: this.#block() })
    } while (this.takes('elseif'))
    const otherwise = this.takes('else') ? this.#block() : []
    this.expectEnd('end', 'if', line)
    return { kind: 'if', clauses, otherwise }
  }

  #for(line: number): Statement {
    const names = [this.name()]
    const isRange = this.takes('=')
    if (!isRange) {
      while (this.takes(',')) names.push(this.name())
      if (!this.takes('in')) throw this.fault("'=' or 'in' expected")
    }
    const values = this.#expressions()
    if (isRange && values.length < 2) throw this.fault("',' expected")
    if (isRange && values.length > 3) throw this.fault("'do' expected")
    this.expect('do')
    const end = this.#scope.begin()
    const variables = names.map((name) => this.#declare(name))
    const body = this.#loop(() => this.#body('for', line))
    end()
    return isRange
      ? { kind: 'for', variable: variables[0] as Variable, range: values, body, line }
      : { kind: 'each', variables, values, body, line }
  }

  /** The test sees the variables of the body. */
  #repeat(line: number): Statement {
    const end = this.#scope.begin()
    const body = this.#loop(() => this.#statements())
    this.expectEnd('until', 'repeat', line)
    const test = this.#expression()
    end()
    return { kind: 'repeat', test, body }
  }

  /** `function a.b:c()` */
  #functionStatement(line: number): Statement {
    let target = this.#scope.resolve(this.name(), line)
    let isMethod = false
    while (!isMethod && (this.isNext('.') || this.isNext(':'))) {
      isMethod = this.take().text === ':'
      const key: Expression = { kind: 'constant', value: this.name() }
      target = { kind: 'index', of: target, key, line }
    }
    return { kind: 'assign', targets: [target], values: [this.#function(isMethod, line)], line }
  }

  #local(): Statement {
    const { line } = this.token
    if (this.takes('function')) {
      const variable = this.#declare(this.name())
      return { kind: 'local function', variable, value: this.#function(false, line) }
    }
    const names = [this.name()]
    while (this.takes(',')) names.push(this.name())
    // The new variables are not in scope in their own initialisers.
    const values = this.takes('=') ? this.#expressions() : []
    return { kind: 'local', variables: names.map((name) => this.#declare(name)), values }
  }

  #assignment(): Statement {
    const first = this.#suffixed()
    if (first.kind === 'call') return { kind: 'call', call: first }
    const targets: Expression[] = [first]
    while (this.takes(',')) targets.push(this.#suffixed())
    if (!this.isNext('=') || targets.some(({ kind }) => !TARGETS.has(kind))) {
      throw this.fault(TARGETS.has(targets.at(-1)?.kind ?? '') ? "'=' expected" : 'syntax error')
    }
    this.take()
    const values = this.#expressions()
    return { kind: 'assign', targets, values, line: this.line }
  }

  #function(isMethod: boolean, line: number): Expression {
    this.expect('(')
    const names = isMethod ? ['self'] : []
    let isVariadic = false
    while (!this.isNext(')')) {
      isVariadic = this.takes('...')
      if (isVariadic) break
      names.push(this.name())
      if (!this.takes(',')) break
      if (this.isNext(')')) throw this.fault("<name> or '...' expected")
    }
    this.expect(')')
    const outer = this.#scope
    const scope = new Scope(isVariadic, outer)
    this.#scope = scope
    const parameters = names.map((name) => this.#declare(name))
    const statements = this.#body('function', line)
    this.#scope = outer
    const { captures, slotCount } = scope
    return { kind: 'function', body: { parameters, isVariadic, statements, captures, slotCount } }
  }

  #expressions(): Expression[] {
    const values = [this.#expression()]
    while (this.takes(',')) values.push(this.#expression())
    return values
  }

  /** As long as signs bind more strongly than `least`. */
  #expression(least = 0): Expression {
    const levels = this.levels
    this.deepen()
    let left = this.#operand()
    for (;;) {
      const sign = this.token
      const [rank, rightRank] = (sign.kind === 'text' ? undefined : RANKS.get(sign.text)) ?? [0, 0]
      if (rank <= least) break
      this.take()
      this.deepen()
      const right = this.#expression(rightRank)
      left = { kind: 'binary', sign: sign.text, left, right, line: this.line }
    }
    this.levels = levels
    return left
  }

  #operand(): Expression {
    const { kind, text } = this.token
    if ((kind !== 'sign' && kind !== 'word') || !UNARY.has(text)) return this.#simple()
    this.take()
    const of = this.#expression(UNARY_RANK)
    if (text === '-' && of.kind === 'constant' && typeof of.value === 'number') {
      return { kind: 'constant', value: -of.value }
    }
    return { kind: 'unary', sign: text, of, line: this.line }
  }

  #simple(): Expression {
    const { kind, text, number, line } = this.token
    if (kind === 'number' || kind === 'text') {
      this.take()
      return { kind: 'constant', value: kind === 'number' ? number : text }
    }
    if (kind === 'word' && CONSTANTS.has(text)) {
      this.take()
      return { kind: 'constant', value: CONSTANTS.get(text) }
    }
    if (this.takes('function')) return this.#function(false, line)
    if (this.isNext('{')) return this.#table()
    if (!this.isNext('...')) return this.#suffixed()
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
      if (!this.takes(',') && !this.takes(';')) break
    }
    this.expectEnd('}', '{', line)
    return { kind: 'table', items, line }
  }

  #item(): Item {
    if (this.takes('[')) {
      const key = this.#expression()
      this.expect(']')
      this.expect('=')
      return { key, value: this.#expression() }
    }
    if (this.token.kind === 'name' && this.isBefore('=')) {
      const key: Expression = { kind: 'constant', value: this.name() }
      this.take()
      return { key, value: this.#expression() }
    }
    return { value: this.#expression() }
  }

  /** A variable or something in parentheses, with all the keys and calls behind it. */
  #suffixed(): Expression {
    const levels = this.levels
    let value = this.#prefix()
    for (;;) {
      this.deepen()
      if (this.takes('.')) {
        const key: Expression = { kind: 'constant', value: this.name() }
        value = { kind: 'index', of: value, key, line: this.line }
      } else if (this.takes('[')) {
        const key = this.#expression()
        this.expect(']')
        value = { kind: 'index', of: value, key, line: this.line }
      } else if (this.takes(':')) {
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

  #prefix(): Expression {
    const { line, kind } = this.token
    if (kind === 'name') return this.#scope.resolve(this.take().text, line)
    if (!this.takes('(')) throw this.fault('unexpected symbol')
    const of = this.#expression()
    this.expectEnd(')', '(', line)
    return { kind: 'single', of }
  }

  #isCall(): boolean {
    return this.token.kind === 'text' || this.isNext('(') || this.isNext('{')
  }

  #call(of: Expression, method?: string): Call {
    const { line } = this.token
    if (!this.#isCall()) throw this.fault('function arguments expected')
    if (!this.isNext('(')) return { kind: 'call', of, method, args: [this.#simple()], line }
    if (line !== this.line) {
      throw this.fault('ambiguous syntax (function call x new statement)')
    }
    this.take()
    const args = this.isNext(')') ? [] : this.#expressions()
    this.expectEnd(')', '(', line)
    return { kind: 'call', of, method, args, line }
  }
}

const ENDS = new Set(['end', 'else', 'elseif', 'until'])
const TARGETS = new Set(['local', 'outer', 'global', 'index'])
const CONSTANTS = new Map([
  ['nil', undefined],
  ['true', true],
  ['false', false],
])
const UNARY = new Set(['not', '#', '-'])
const UNARY_RANK = 8
/** How strongly a sign binds to its left, and to its right. */
const RANKS = new Map<string, readonly [left: number, right: number]>([
  ['or', [1, 1]],
  ['and', [2, 2]],
  ...['<', '>', '<=', '>=', '~=', '=='].map((sign) => [sign, [3, 3]] as const),
  ['..', [5, 4]],
  ...['+', '-'].map((sign) => [sign, [6, 6]] as const),
  ...['*', '/', '%'].map((sign) => [sign, [7, 7]] as const),
  ['^', [10, 9]],
])
