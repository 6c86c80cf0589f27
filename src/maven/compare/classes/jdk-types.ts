/**
 * The instance methods of the JDK's most common supertypes, which have not changed since Java 16.
 * The server has no JDK. Without this table, no removal from an enum, an exception or a
 * serializable class would be certain. Of the other types, only the supertypes are known.
 */
import type { ClassMember, ClassOutline } from '../../../api-types/compare.ts'
import { FLAG, packageOf } from './declarations.ts'
import { JDK_HIERARCHY } from './jdk-hierarchy.ts'

export const OBJECT = 'java/lang/Object'

const ABSTRACT = FLAG.public | FLAG.abstract

function methods(flags: number, ...signatures: string[]): ClassMember[] {
  return signatures.map((signature) => {
    const start = signature.indexOf('(')
    return { name: signature.slice(0, start), descriptor: signature.slice(start), flags }
  })
}

function classOf(name: string, supertypes: string[], members: ClassMember[] = []): ClassOutline {
  const [superclass, ...interfaces] = supertypes
  const flags = FLAG.public
  return {
    name,
    flags,
    declaredFlags: flags,
    isSealed: false,
    java: 0,
    superclass,
    interfaces,
    members,
  }
}

function interfaceOf(
  name: string,
  members: ClassMember[] = [],
  ...parents: string[]
): ClassOutline {
  return { ...classOf(name, [OBJECT, ...parents], members), flags: ABSTRACT | FLAG.interface }
}

const OBJECT_METHODS = [
  ...methods(FLAG.protected, 'clone()Ljava/lang/Object;', 'finalize()V'),
  ...methods(
    FLAG.public,
    'equals(Ljava/lang/Object;)Z',
    'hashCode()I',
    'toString()Ljava/lang/String;',
    'getClass()Ljava/lang/Class;',
    'notify()V',
    'notifyAll()V',
    'wait()V',
    'wait(J)V',
    'wait(JI)V',
  ),
]

const ENUM_METHODS = methods(
  FLAG.public,
  'name()Ljava/lang/String;',
  'ordinal()I',
  'compareTo(Ljava/lang/Enum;)I',
  'compareTo(Ljava/lang/Object;)I',
  'getDeclaringClass()Ljava/lang/Class;',
  'describeConstable()Ljava/util/Optional;',
)

const THROWABLE_METHODS = methods(
  FLAG.public,
  'getMessage()Ljava/lang/String;',
  'getLocalizedMessage()Ljava/lang/String;',
  'getCause()Ljava/lang/Throwable;',
  'initCause(Ljava/lang/Throwable;)Ljava/lang/Throwable;',
  'printStackTrace()V',
  'printStackTrace(Ljava/io/PrintStream;)V',
  'printStackTrace(Ljava/io/PrintWriter;)V',
  'fillInStackTrace()Ljava/lang/Throwable;',
  'getStackTrace()[Ljava/lang/StackTraceElement;',
  'setStackTrace([Ljava/lang/StackTraceElement;)V',
  'addSuppressed(Ljava/lang/Throwable;)V',
  'getSuppressed()[Ljava/lang/Throwable;',
)

const ITERABLE_METHODS = [
  ...methods(ABSTRACT, 'iterator()Ljava/util/Iterator;'),
  ...methods(
    FLAG.public,
    'forEach(Ljava/util/function/Consumer;)V',
    'spliterator()Ljava/util/Spliterator;',
  ),
]

const TYPES = [
  classOf(OBJECT, [], OBJECT_METHODS),
  classOf('java/lang/Record', [OBJECT]),
  classOf('java/lang/Enum', [OBJECT, 'java/lang/Comparable', 'java/io/Serializable'], ENUM_METHODS),
  classOf('java/lang/Throwable', [OBJECT, 'java/io/Serializable'], THROWABLE_METHODS),
  classOf('java/lang/Exception', ['java/lang/Throwable']),
  classOf('java/lang/RuntimeException', ['java/lang/Exception']),
  classOf('java/io/IOException', ['java/lang/Exception']),
  interfaceOf('java/io/Serializable'),
  interfaceOf('java/lang/Cloneable'),
  interfaceOf('java/lang/Comparable', methods(ABSTRACT, 'compareTo(Ljava/lang/Object;)I')),
  interfaceOf('java/lang/Iterable', ITERABLE_METHODS),
  interfaceOf('java/lang/Runnable', methods(ABSTRACT, 'run()V')),
  interfaceOf('java/lang/AutoCloseable', methods(ABSTRACT, 'close()V')),
  interfaceOf('java/io/Closeable', [], 'java/lang/AutoCloseable'),
  interfaceOf('java/io/Flushable', methods(ABSTRACT, 'flush()V')),
  interfaceOf(
    'java/lang/annotation/Annotation',
    methods(ABSTRACT, 'annotationType()Ljava/lang/Class;'),
  ),
]

export const JDK_TYPES: ReadonlyMap<string, ClassOutline> = new Map(
  TYPES.map((type) => [type.name, type]),
)

type Supertypes = Pick<ClassOutline, 'superclass' | 'interfaces'>

/** The generated table by package and type. It is parsed on first use. */
let hierarchy: ReadonlyMap<string, ReadonlyMap<string, Supertypes>> | undefined

function jdkPackageOf(className: string) {
  hierarchy ??= new Map(JDK_HIERARCHY.split('\n').map(parsePackage))
  return hierarchy.get(packageOf(className))
}

function parsePackage(line: string): [string, Map<string, Supertypes>] {
  const [prefix = '', ...entries] = line.split(' ')
  const expand = (name: string) => (name === '' || name.includes('/') ? name : prefix + name)
  const types = entries.map((entry): [string, Supertypes] => {
    const [name = '', superclass, ...interfaces] = entry.split(',').map(expand)
    return [name, { superclass: superclass || OBJECT, interfaces }]
  })
  return [prefix, new Map(types)]
}

export function jdkSupertypesOf(className: string): Supertypes | undefined {
  return jdkPackageOf(className)?.get(className)
}

/** Reports whether the JVM supplies the class, as it also does for arrays. */
export function isJdkClass(className: string): boolean {
  const isReserved = /^(?:\[|java\/|jdk\/|sun\/|com\/sun\/.*\/internal\/)/.test(className)
  return isReserved || jdkPackageOf(className) !== undefined
}
