import { delimiter, join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { compareApis } from '../../../src/maven/compare/classes/api-changes.ts'
import { Hierarchy } from '../../../src/maven/compare/classes/hierarchy.ts'
import { JDK_TYPES } from '../../../src/maven/compare/classes/jdk-types.ts'
import { rounds, SEED } from '../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { brokenReferences, classesOf, compile, noPause, run } from './fixture.ts'
import { callersOf, library, sourcesOf } from './generated-library.ts'

/** Creates each named class, and prints those that fail to link. */
const MAIN = `public class Main {
  public static void main(String[] names) throws Exception {
    for (String name : names) {
      try { Class.forName(name).newInstance(); }
      catch (LinkageError error) { System.out.println(name); }
    }
  }
}`

/** Shapes that the generator lacks: the old and new content of a class `L`, and a caller's code. */
const CASES = [
  ['public static class A { public static final int N = 1; }', '', 'int n = L.A.N'],
  ['public static class E extends Error {}', '', 'try { toString(); } catch (L.E e) {}'],
  ['public static class A {}', '', 'boolean b = (Object) this instanceof L.A'],
  ['public static class A {}', 'protected static class A {}', 'Object o = L.A.class'],
  ['public static class A {}', 'public static final class A {}', 'new L.A() {}'],
  ['public enum E { A, B }', 'public enum E { A }', 'Object o = L.E.B'],
  ['public record R(int a) { public void b() {} }', 'public record R(int a) {}', 'new L.R(1).b()'],
  [
    'public static class E extends Exception { public String getMessage() { return ""; } }',
    'public static class E extends Exception {}',
    'new L.E().getMessage()',
  ],
  ['public static class A extends Thread {}', 'public static class A {}', 'new L.A().getName()'],
  [
    'public static class A { public static void m() {} }',
    'public interface A { static void m() {} }',
    'L.A.m()',
  ],
  [
    'public interface I {}',
    'public sealed interface I {} record R() implements I {}',
    'new L.I() {}',
  ],
  ...['x -> {}', 'new L.I() { public void m(int x) {} }'].flatMap((implementation) =>
    ['void m(long x);', 'void m(int x); default void n() {}'].map((methods) => [
      'public interface I { void m(int x); } public static void call(I i) { i.m(1); }',
      `public interface I { ${methods} } public static void call(I i) { i.m(1); }`,
      `L.call(${implementation})`,
    ]),
  ),
  // A method reference, unlike a call, needs access to the class that declares the method.
  ...[
    ['public static void m() {}', 'class B', 'extends', 'Runnable r = L.A::m; r.run()'],
    ['public static void m() {}', 'class B', 'extends', 'L.A.m()'],
    ['public final void m() {}', 'class B', 'extends', 'Runnable r = new L.A()::m; r.run()'],
    ['public void m() {}', 'class B', 'extends', 'Runnable r = new L.A()::m; r.run()'],
    ['public void m() {}', 'interface B', 'implements', 'Runnable r = new L.A()::m; r.run()'],
  ].map(([method, base, relation, code]) => [
    `public static class A { ${method} }`,
    `static ${base} { ${relation === 'implements' ? 'default ' : ''}${method} }
      public static class A ${relation} B {}`,
    code,
  ]),
  [
    'public interface I { default void m() {} } public static I make() { return new I() {}; }',
    `interface B { default void m() {} } public interface I extends B {}
      public static I make() { return new I() {}; }`,
    'Runnable r = L.make()::m; r.run()',
  ],
  [
    'public static void größe𝒳() {}',
    'public static void größe𝒴() {}',
    `int i = "".length(); i += 1000;
      switch (i) { case 1: case 2: case 3: i++; } switch (i) { case 1: case 9999: i++; } L.größe𝒳()`,
  ],
]

test('a caller is named if and only if the JVM throws a linkage error', async () => {
  const [before, after, callers] = [{}, {}, {}]
  const libraries = await fc.sample(library, {
    seed: SEED,
    numRuns: rounds(20, 60),
    unbiased: true,
  })
  for (const [index, generated] of libraries.entries()) {
    Object.assign(before, sourcesOf(`g${index}`, generated, false))
    Object.assign(after, sourcesOf(`g${index}`, generated, true))
    Object.assign(callers, callersOf(`g${index}`, generated))
  }
  for (const [index, [old, now, code]] of CASES.entries()) {
    const name = `c${index}`
    before[`${name}/L.java`] = `package ${name}; public class L { ${old} }`
    after[`${name}/L.java`] = `package ${name}; public class L { ${now} }`
    callers[`${name}_0`] = `class ${name}_0 { { ${code.replaceAll('L.', `${name}.L.`)}; } }`
  }
  const root = temporaryDirectory()
  const old = await classesOf(await compile(join(root, 'old'), before))
  const now = await classesOf(await compile(join(root, 'new'), after))
  const main = { 'Main.java': [MAIN, ...Object.values(callers)].join('\n') }
  const dependent = await compile(join(root, 'callers'), main, '../old')
  const names = Object.keys(callers)
  const failingWith = async (version) => {
    const args = ['-cp', `callers${delimiter}${version}`, 'Main', ...names]
    return new Set((await run('java', args, { cwd: root })).stdout.match(/\S+/g))
  }

  expect(await failingWith('old')).toEqual(new Set())
  const failing = await failingWith('new')
  // Neighbouring classes go into different jars, so that subtypes are found across jars.
  const jars = Object.values(Object.groupBy(dependent, (_, index) => index % 3))
  const broken = await brokenReferences(jars, old.classes, now.classes)
  const named = new Set(broken.map(({ caller }) => caller.split('$')[0]))
  const wrong = names.filter((name) => named.has(name) !== failing.has(name))
  expect(wrong.map((name) => `${named.has(name) ? 'named' : 'missed'} ${callers[name]}`)).toEqual(
    [],
  )
  expect(broken.filter((it) => it.unlessInheritedFrom)).toEqual([])
  expect(failing.size / names.length).toBeGreaterThan(0.2)
  expect(failing.size / names.length).toBeLessThan(0.8)

  // A jar that an upgrade brings has no old version to be held against.
  expect(await brokenReferences([dependent], old.classes, old.classes, true)).toEqual([])
  const alone = await brokenReferences([dependent], old.classes, now.classes, true)
  const namedAlone = new Set(alone.map(({ caller }) => caller.split('$')[0]))
  expect(namedAlone.difference(failing)).toEqual(new Set())
  expect(namedAlone.size / failing.size).toBeGreaterThan(0.8)

  // The verdict reports a change in every library that breaks a caller.
  const { breaking } = await compareApis(old.classes, now.classes, noPause)
  const reported = new Set(breaking.map(({ className }) => className.split('.')[0]))
  expect([...failing].filter((name) => !reported.has(name.split('_')[0]))).toEqual([])
}, 300_000)

test('a class is named if the JVM finds its default methods in conflict', async () => {
  const library = (body) => ({ 'l/Priced.java': `package l; public interface Priced { ${body} }` })
  const label = 'default String label() { return ""; }'
  const types = {
    Conflicting: 'implements l.Priced, Named {',
    Inheriting: 'extends Base implements l.Priced {',
    Overriding: 'implements l.Priced, Named { public String label() { return ""; }',
    Extending: 'extends Labelled implements l.Priced, Named {',
    Refining: 'implements l.Priced, Refined {',
  }
  const source = `${MAIN} interface Named { ${label} } abstract class Base implements Named {}
    interface Refined extends l.Priced { ${label} } class Labelled { public String label() { return ""; } }
    ${Object.entries(types)
      .map(([name, head]) => `class ${name} ${head} { label(); } }`)
      .join(' ')}`
  const root = temporaryDirectory()
  const old = await classesOf(await compile(join(root, 'old'), library('')))
  const now = await classesOf(await compile(join(root, 'new'), library(label)))
  const dependent = await compile(join(root, 'callers'), { 'Main.java': source }, '../old')
  const args = ['-cp', `callers${delimiter}new`, 'Main', ...Object.keys(types)]
  const failing = (await run('java', args, { cwd: root })).stdout.match(/\S+/g)
  expect(failing).toEqual(['Conflicting', 'Inheriting'])

  const broken = await brokenReferences([dependent], old.classes, now.classes)
  expect(new Set(broken.map(({ caller }) => caller))).toEqual(new Set(failing))
  expect(broken[0]).toMatchObject({
    kind: 'must-be-implemented',
    className: 'l.Priced',
    detail: 'in conflict with the default method of Named',
  })
  expect(await brokenReferences([dependent], now.classes, now.classes)).toEqual([])
}, 120_000)

test('the table of JDK types has all their instance methods', async () => {
  const hierarchy = new Hierarchy()
  const { stdout } = await run('javap', ['-protected', '-s', ...JDK_TYPES.keys()])
  const listings = stdout.split(/^}$/m)
  for (const [index, type] of [...JDK_TYPES.values()].entries()) {
    const found = listings[index].matchAll(/^(?!.* static ).* (\w+)\(.*\n +descriptor: (\S+)/gm)
    const methods = Array.from(found, ([, name, descriptor]) => ({ name, descriptor }))
    expect(
      methods.filter((it) => !hierarchy.resolve(type, it)),
      type.name,
    ).toEqual([])
    for (const { name, descriptor } of type.members)
      expect(methods).toContainEqual({ name, descriptor })
  }
})
