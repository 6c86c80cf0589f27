import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { shellWord } from '../../src/base/shell-word.ts'

test.each(['sh', 'bash'])('%s reads each value back as one unchanged word', (shell) => {
  const ascii = Array.from({ length: 127 }, (_, code) => String.fromCharCode(code + 1))
  const values = ['', `app/\${revision}`, '$(echo a)', "it's", '{a,b}', '[1,2)', 'größe', ...ascii]
  const command = `printf '%s\\0' ${values.map(shellWord).join(' ')}`
  const printed = execFileSync(shell, ['-c', command], { encoding: 'utf8' })
  expect(printed.split('\0').slice(0, -1)).toEqual(values)
})

test.each(['com.acme:app:1.0+2', 'https://repo.example/a', 'key=value'])(
  '%s stays bare',
  (value) => {
    expect(shellWord(value)).toBe(value)
  },
)
