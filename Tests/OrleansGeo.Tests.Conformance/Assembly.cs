// These tests mostly wait for the disk.
[assembly: Xunit.v3.Parallelization(MaxThreads = 6)]
