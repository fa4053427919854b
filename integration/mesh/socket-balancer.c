// Rewrites the destination of connect() for the processes of a cgroup, as Cilium's socket load balancer does.
//
//   socket-balancer CGROUP FROM_ADDRESS FROM_PORT TO_ADDRESS TO_PORT
//
// The addresses are both IPv4 or both IPv6. The BPF program stays until the cgroup is removed.
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/bpf.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static struct bpf_insn program[32];
static int length;

static void emit(int code, int destination, int source, int offset, int value) {
  program[length++] = (struct bpf_insn){code, destination, source, offset, value};
}

int main(int argc, char **argv) {
  if (argc != 6) return 2;
  int is_ipv6 = strchr(argv[2], ':') != NULL;

  // The 32-bit words of the context that are compared and replaced: the port, and then the address.
  int words = is_ipv6 ? 5 : 2, offsets[5] = {offsetof(struct bpf_sock_addr, user_port)};
  int from[5] = {htons(atoi(argv[3]))}, to[5] = {htons(atoi(argv[5]))};
  inet_pton(is_ipv6 ? AF_INET6 : AF_INET, argv[2], from + 1);
  inet_pton(is_ipv6 ? AF_INET6 : AF_INET, argv[4], to + 1);
  int address = is_ipv6 ? offsetof(struct bpf_sock_addr, user_ip6) : offsetof(struct bpf_sock_addr, user_ip4);
  for (int word = 1; word < words; word++) offsets[word] = address + 4 * (word - 1);

  // Each step takes two instructions. A word that differs jumps past all later steps.
  for (int word = 0; word < words; word++) {
    emit(BPF_LDX | BPF_MEM | BPF_W, BPF_REG_2, BPF_REG_1, offsets[word], 0);
    emit(BPF_JMP32 | BPF_JNE | BPF_K, BPF_REG_2, 0, 4 * words - 2 * (word + 1), from[word]);
  }
  for (int word = 0; word < words; word++) {
    emit(BPF_ALU | BPF_MOV | BPF_K, BPF_REG_2, 0, 0, to[word]);
    emit(BPF_STX | BPF_MEM | BPF_W, BPF_REG_1, BPF_REG_2, offsets[word], 0);
  }
  emit(BPF_ALU64 | BPF_MOV | BPF_K, BPF_REG_0, 0, 0, 1);
  emit(BPF_JMP | BPF_EXIT, 0, 0, 0, 0);

  static union bpf_attr load, attach;
  load.prog_type = BPF_PROG_TYPE_CGROUP_SOCK_ADDR;
  load.expected_attach_type = attach.attach_type = is_ipv6 ? BPF_CGROUP_INET6_CONNECT : BPF_CGROUP_INET4_CONNECT;
  load.insns = (long)program;
  load.insn_cnt = length;
  load.license = (long)"Apache-2.0";
  int loaded = syscall(SYS_bpf, BPF_PROG_LOAD, &load, sizeof load);
  if (loaded < 0) return perror("load"), 1;
  attach.attach_bpf_fd = loaded;
  attach.target_fd = open(argv[1], O_RDONLY);
  if (syscall(SYS_bpf, BPF_PROG_ATTACH, &attach, sizeof attach) != 0) return perror("attach"), 1;
}
