/**
 * Returns the sources of a library in which every declaration changes with `suffix`. The names of
 * those that other modules can use contain `api`, in either case.
 */
export function kotlinLibrary(suffix: 'Old' | 'New') {
  const type = suffix === 'Old' ? 'Int' : 'Long'
  const sources = {
    Rules: `package com.acme.rules
      internal class Engine$ { class Nested; fun run() {} }
      internal interface Step$ { fun run() {} }
      @PublishedApi internal class ApiEngine$
      class Rule internal constructor(weight: ${type} = 1) {
        constructor(name: String) : this()
        internal fun check$(depth: Int = 0) {}
        internal var state$ = 0
        @JvmField internal var field$ = 0
        var apiCount$ = 0
          internal set
        @PublishedApi internal fun apiInlined$(depth: Int = 0) {}
        @PublishedApi internal val apiLimit$ = 0
        companion object {
          internal const val LIMIT$ = 1
          @JvmStatic internal fun create$() {}
          @JvmStatic fun apiCreate$() {}
        }
      }
      class Policy { internal companion object Factory$ }
      internal fun String.parse$(radix: Int = 10) {}
      internal suspend fun await$() {}
      fun overloaded() {}
      internal fun overloaded(value: ${type}) {}
      fun apiOverloaded(value: ${type}) {}
      internal fun apiOverloaded(value: String) {}
      ${suffix === 'Old' ? '' : 'internal'} fun apiWithdrawn() {}`,
    [`Only${suffix}`]: 'package com.acme.rules\ninternal fun helper() {}',
    Part: `@file:JvmName("Facade")
      @file:JvmMultifileClass
      package com.acme.rules
      internal fun inPart$() {}
      @PublishedApi internal fun apiInPart$() {}`,
  }
  return Object.fromEntries(
    Object.entries(sources).map(([name, text]) => [
      `src/main/java/${name}.kt`,
      text.replaceAll('$', suffix),
    ]),
  )
}
