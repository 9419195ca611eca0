// These tests mostly wait for the disk.
[assembly: CollectionBehavior(MaxParallelThreads = 6)]
