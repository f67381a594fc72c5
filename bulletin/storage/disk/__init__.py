"""Directories, locks, the files of the Raft log, and the threads that write them."""
