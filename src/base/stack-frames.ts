export type StackFrame = {
  /** The binary name, such as `com.acme.Money$Builder`. */
  readonly className: string
  readonly method: string
  readonly line: number | undefined
  /** The jar's file name, which Logback and Log4j append. */
  readonly jar: string | undefined
}

/** A qualified method. It may follow the name of a class loader or module, as in `app//`. */
const METHOD = /(?<![\p{L}\d_$.-])([\p{L}_][\p{L}\d_$.]*)\.([\p{L}\d_$<>-]+) ?/u
const LOCATION =
  /\((?:[^():\s]+\.(?:java|kts?|scala|groovy|clj)|Unknown Source|Native Method|<generated>)(?::(\d+))?\)/u
const JAR = /(?: ~?\[([\w.+-]+\.jar))?/u
const FRAME = new RegExp(METHOD.source + LOCATION.source + JAR.source, 'gu')

/** Finds the frames of a JVM stack trace, even if its lines have been joined. */
export function parseStackFrames(text: string): StackFrame[] {
  return Array.from(text.matchAll(FRAME), ([, className = '', method = '', line, jar]) => {
    return { className, method, line: line === undefined ? undefined : Number(line), jar }
  })
}

/** Removes the names of nested and generated classes from a class name. */
export function topLevelClassOf(className: string): string {
  return className.replace(/(?<=[^./])\$[^./]*$/, '')
}
