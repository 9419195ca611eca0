using OrleansGeo.Benchmarks;

if (args is [ReaderProcess.Argument])
{
    await ReaderProcess.ServeAsync();
    return 0;
}

// All benchmarks of the repository that need a quiet machine. They print markdown for the documentation.
if (BenchOptions.Parse(args, Console.Error) is not { } options)
{
    return 2;
}

try
{
    await (options.Name switch
    {
        "aged" => AgedBench.RunAsync(options),
        "backup" => BackupBench.RunAsync(options),
        "flood" => FloodBench.RunAsync(options),
        "idle" => IdleBench.RunAsync(options),
        "scale" => ScaleBench.RunAsync(options),
        "feeds" => FeedBench.RunAsync(options),
        "steady" => SteadyBench.RunAsync(options),
        "bank" => BankBench.RunAsync(options),
        _ => KvBench.RunAsync(options),
    });
    return 0;
}
catch (BenchFailedException failure)
{
    await Console.Error.WriteLineAsync(failure.Message);
    return 1;
}
