import { expectAnswers } from './answers.ts'

expectAnswers([
  [
    "local function hex(s) return (s:gsub('.', function(c) return ('%02x'):format(c:byte()) end)) end return {hex(struct.pack('>I4hb', 1, -2, 3)), hex(struct.pack('<i2I3', -5, 70000)), hex(struct.pack('!bi', 1, 2)), hex(struct.pack('sx', 'ab')), hex(struct.pack('c3c0', 'abcd', 'xy')), hex(struct.pack('>fd', 1.5, 2.5)), hex(struct.pack('lLT', -1, 2, 3))}",
    '*7 $14 00000001fffe03 $10 fbff701101 $16 0100000002000000 $8 61620000 $10 6162637879 $24 3fc000004004000000000000 $48 ffffffffffffffff02000000000000000300000000000000',
  ],
  ["return {struct.unpack('>I4hb', struct.pack('>I4hb', 1, -2, 3))}", '*4 :1 :-2 :3 :8'],
  ["return {struct.unpack('>Bc0s', '\\3abcdef\\0x')}", '*3 $3 abc $3 def :9'],
  [
    "return {struct.unpack('i', 'abc')}",
    "-ERR user_script:1: bad argument #2 to 'unpack' (data string too short)",
  ],
  ["return {struct.unpack('<I2', 'abcd', 3)}", '*2 :25699 :5'],
  ["return {struct.size('>I4hb'), struct.size('!bi'), struct.size('ld')}", '*3 :7 :8 :16'],
  [
    "return struct.size('s')",
    "-ERR user_script:1: bad argument #1 to 'size' (option 's' has no fixed size)",
  ],
  [
    "return struct.pack('z', 1)",
    "-ERR user_script:1: bad argument #1 to 'pack' (invalid format option 'z')",
  ],
  ["return {struct.unpack('s', 'abc')}", '-ERR user_script:1: unfinished string in data'],
  ["return {struct.unpack('c0', 'abc')}", "-ERR user_script:1: format 'c0' needs a previous size"],
  ["return {struct.unpack('>d', struct.pack('>d', 1.5))}", '*2 :1 :9'],
  [
    "return {struct.unpack('I4', '\\255\\255\\255\\255'), struct.unpack('i4', '\\255\\255\\255\\255'), struct.unpack('b', '\\200'), struct.unpack('B', '\\200')}",
    '*5 :4294967295 :-1 :-56 :200 :2',
  ],
  ["return {struct.unpack('!4 b i', struct.pack('!4 b i', 1, 2))}", '*3 :1 :2 :9'],
  [
    "return struct.pack('i', 'x')",
    "-ERR user_script:1: bad argument #2 to 'pack' (number expected, got string)",
  ],
  [
    "return {struct.unpack('i', 'abcd', 0)}",
    "-ERR user_script:1: bad argument #3 to 'unpack' (offset must be 1 or greater)",
  ],
])
