// One cluster at a time: nodes lose their leases when the start of another cluster takes the processor from them.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
