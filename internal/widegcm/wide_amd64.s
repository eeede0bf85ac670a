//go:build !purego

#include "textflag.h"

// Every constant is for both halves of a register.
#define HALVES(name, a, b, c, d) \
	DATA name+0(SB)/8, $a; DATA name+8(SB)/8, $b; DATA name+16(SB)/8, $c; DATA name+24(SB)/8, $d; \
	GLOBL name(SB), RODATA|NOPTR, $32

HALVES(reverse<>, 0x08090a0b0c0d0e0f, 0x0001020304050607, 0x08090a0b0c0d0e0f, 0x0001020304050607)
HALVES(poly<>, 0xc200000000000000, 0, 0xc200000000000000, 0)
HALVES(zeroOne<>, 0, 0, 1, 0)
HALVES(two<>, 2, 0, 2, 0)

// NEXTKEY makes the round key at off in key, which has the one before the last (FIPS 197, 5.2).
#define NEXTKEY(rcon, word, key, last, off) \
	VAESKEYGENASSIST $rcon, last, X2; VPSHUFD $word, X2, X2; \
	VPSLLDQ $4, key, X3; VPXOR X3, key, key; \
	VPSLLDQ $8, key, X3; VPXOR X3, key, key; \
	VPXOR X2, key, key; VMOVDQU key, off(DI)

#define EVENKEY(rcon, off) NEXTKEY(rcon, 0xff, X0, X1, off)
#define ODDKEY(off) NEXTKEY(0, 0xaa, X1, X0, off)

// func expand(rounds *[15][16]byte, key *[32]byte)
TEXT ·expand(SB), NOSPLIT, $0-16
	MOVQ    rounds+0(FP), DI
	MOVQ    key+8(FP), SI
	VMOVDQU (SI), X0
	VMOVDQU 16(SI), X1
	VMOVDQU X0, (DI)
	VMOVDQU X1, 16(DI)
	EVENKEY(0x01, 32); ODDKEY(48)
	EVENKEY(0x02, 64); ODDKEY(80)
	EVENKEY(0x04, 96); ODDKEY(112)
	EVENKEY(0x08, 128); ODDKEY(144)
	EVENKEY(0x10, 160); ODDKEY(176)
	EVENKEY(0x20, 192); ODDKEY(208)
	EVENKEY(0x40, 224)
	RET

// FOLD takes 64 bits off a product: it adds the multiple of the polynomial that clears the low
// half of from, and carries the rest into to, which stands 64 bits higher.
#define FOLD(from, to, t) \
	VPCLMULQDQ $0x00, poly<>(SB), from, t; VPSHUFD $0x4e, from, from; \
	VPXOR from, to, to; VPXOR t, to, to

// func dot(a, b *element)
TEXT ·dot(SB), NOSPLIT, $0-16
	MOVQ       a+0(FP), DI
	MOVQ       b+8(FP), SI
	VMOVDQU    (DI), X0
	VMOVDQU    (SI), X1
	VPCLMULQDQ $0x00, X1, X0, X2
	VPCLMULQDQ $0x01, X1, X0, X3
	VPCLMULQDQ $0x10, X1, X0, X5
	VPCLMULQDQ $0x11, X1, X0, X4
	VPXOR      X5, X3, X3
	FOLD(X2, X3, X5)
	FOLD(X3, X4, X5)
	VMOVDQU    X4, (DI)
	RET

// Y0 to Y7 are the 16 blocks in the cipher.
#define KEY Y8
#define COUNTER Y9
#define LO Y10
#define MID Y11
#define HI Y12 // between turns, X12 is the hash
#define DATA2 Y13
#define POWER Y14
#define T Y15

#define EACH(op) op(Y0, 0); op(Y1, 32); op(Y2, 64); op(Y3, 96); op(Y4, 128); op(Y5, 160); op(Y6, 192); op(Y7, 224)

#define COUNT(y, off) VPSHUFB reverse<>(SB), COUNTER, y; VPADDD two<>(SB), COUNTER, COUNTER; VPXOR KEY, y, y
#define ENCRYPT(y, off) VAESENC KEY, y, y
#define FINISH(y, off) VPXOR off(SI), KEY, T; VAESENCLAST T, y, y; VMOVDQU y, off(DI)

#define ROUND(n) VBROADCASTI128 (16*n)(AX), KEY; EACH(ENCRYPT)

// TAKE loads the i-th pair of blocks to be hashed, and their powers.
#define TAKE(i) VMOVDQU (32*i)(DX), DATA2; VPSHUFB reverse<>(SB), DATA2, DATA2; VMOVDQU (240+32*i)(AX), POWER

#define PRODUCT(halves, sum) VPCLMULQDQ $halves, POWER, DATA2, T; VPXOR T, sum, sum
#define HASH(i) TAKE(i); PRODUCT(0x00, LO); PRODUCT(0x01, MID); PRODUCT(0x10, MID); PRODUCT(0x11, HI)

// func groups(t *tables, s *state, dst, src, hashed *byte, n int)
TEXT ·groups(SB), NOSPLIT, $0-48
	MOVQ           t+0(FP), AX
	MOVQ           s+8(FP), BX
	MOVQ           dst+16(FP), DI
	MOVQ           src+24(FP), SI
	MOVQ           hashed+32(FP), DX
	MOVQ           n+40(FP), CX
	VBROADCASTI128 (BX), COUNTER
	VPADDD         zeroOne<>(SB), COUNTER, COUNTER
	VMOVDQU        16(BX), X12

turn:
	PREFETCHT0     1024(SI)
	PREFETCHT0     1088(SI)
	PREFETCHT0     1152(SI)
	PREFETCHT0     1216(SI)
	VBROADCASTI128 (AX), KEY
	EACH(COUNT)
	ROUND(1)
	TAKE(0)
	VPXOR          HI, DATA2, DATA2
	VPCLMULQDQ     $0x00, POWER, DATA2, LO
	VPCLMULQDQ     $0x01, POWER, DATA2, MID
	VPCLMULQDQ     $0x11, POWER, DATA2, HI
	PRODUCT(0x10, MID)
	ROUND(2); HASH(1)
	ROUND(3); HASH(2)
	ROUND(4); HASH(3)
	ROUND(5); HASH(4)
	ROUND(6); HASH(5)
	ROUND(7); HASH(6)
	ROUND(8); HASH(7)
	ROUND(9)
	ROUND(10); FOLD(LO, MID, T)
	ROUND(11); FOLD(MID, HI, T)
	ROUND(12)
	VEXTRACTI128   $1, HI, X15
	VPXOR          X15, X12, X12
	ROUND(13)
	VBROADCASTI128 224(AX), KEY
	EACH(FINISH)
	ADDQ           $256, DI
	ADDQ           $256, SI
	ADDQ           $256, DX
	DECQ           CX
	JNZ            turn

	VMOVDQU X9, (BX)
	VMOVDQU X12, 16(BX)
	VZEROUPPER
	RET
