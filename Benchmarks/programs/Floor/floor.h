#include <microhttpd.h>

// Ends the program with a message if a system call has failed.
void check(int succeeded, const char *what);

// Queues an answer with the size and the header fields of Aviary's answer.
enum MHD_Result answerLikeAviary(struct MHD_Connection *connection);

// Runs one node of the bare quorum (quorum.c), until the process is killed.
void runNode(int speaksHTTP, int number, int clientPort, int leaderPort);
