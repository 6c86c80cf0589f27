import { expectAnswers } from './answers.ts'

expectAnswers([
  [
    'local a <= 1',
    "-ERR Error compiling script (new function): user_script:1: unexpected symbol near '<='",
  ],
  [
    'return 1..2',
    "-ERR Error compiling script (new function): user_script:1: malformed number near '1..2'",
  ],
  [
    'nil()',
    "-ERR Error compiling script (new function): user_script:1: unexpected symbol near 'nil'",
  ],
  ['goto x', "-ERR Error compiling script (new function): user_script:1: '=' expected near 'x'"],
  [
    'return 1 1',
    "-ERR Error compiling script (new function): user_script:1: '<eof>' expected near '1'",
  ],
  ['x', "-ERR Error compiling script (new function): user_script:1: '=' expected near '<eof>'"],
  ['x.y', "-ERR Error compiling script (new function): user_script:1: '=' expected near '<eof>'"],
  [
    'break',
    "-ERR Error compiling script (new function): user_script:1: no loop to break near '<eof>'",
  ],
  [
    'local x =',
    "-ERR Error compiling script (new function): user_script:1: unexpected symbol near '<eof>'",
  ],
  [
    'return "abc\n"',
    "-ERR Error compiling script (new function): user_script:1: unfinished string near '\"abc'",
  ],
  [
    'return [[a',
    "-ERR Error compiling script (new function): user_script:1: unfinished long string near '<eof>'",
  ],
  [
    '--[[a',
    "-ERR Error compiling script (new function): user_script:1: unfinished long comment near '<eof>'",
  ],
  [
    'return 1e',
    "-ERR Error compiling script (new function): user_script:1: malformed number near '1e'",
  ],
  [
    'return 0x',
    "-ERR Error compiling script (new function): user_script:1: malformed number near '0x'",
  ],
  [
    'return 3..2',
    "-ERR Error compiling script (new function): user_script:1: malformed number near '3..2'",
  ],
  [
    'local function f() return ... end',
    "-ERR Error compiling script (new function): user_script:1: cannot use '...' outside a vararg function near '...'",
  ],
  [
    'return @',
    "-ERR Error compiling script (new function): user_script:1: unexpected symbol near '@'",
  ],
  ['end', "-ERR Error compiling script (new function): user_script:1: '<eof>' expected near 'end'"],
  [
    'if x then',
    "-ERR Error compiling script (new function): user_script:1: 'end' expected near '<eof>'",
  ],
  [
    'if x then\n\n for i=1,2 do',
    "-ERR Error compiling script (new function): user_script:3: 'end' expected near '<eof>'",
  ],
  [
    'f\n(1)',
    "-ERR Error compiling script (new function): user_script:2: ambiguous syntax (function call x new statement) near '('",
  ],
  [
    'local a<const> = 1',
    "-ERR Error compiling script (new function): user_script:1: unexpected symbol near '<'",
  ],
])
