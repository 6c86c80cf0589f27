import { expect, test } from 'vitest'
import { parseStackFrames } from '../../src/base/stack-frames.ts'

test.each([
  ['\tat a.B.c(B.java:12)', ['a.B c 12']],
  [
    'at app//a.B$C.<init>(B.java:1) at m@1.0/a.D.lambda$e$0(D.kt:2)',
    ['a.B$C <init> 1', 'a.D lambda$e$0 2'],
  ],
  ['at a.B.c(B.java:3) ~[lib-1.0.jar!/:1.0]', ['a.B c 3 lib-1.0.jar']],
  ['at a.B.c (B.java:4)', ['a.B c 4']],
  ['at java.base/a.B.c(Native Method)', ['a.B c']],
  ['implementation("a.b:c:1.0")', []],
  ['dependencies.add(libs.guava)', []],
  ['NoSuchMethodError: a.B.c(java.lang.String)', []],
])('finds the frames in %j', (text, expected) => {
  expect(parseStackFrames(text).map((it) => Object.values(it).join(' ').trim())).toEqual(expected)
})
