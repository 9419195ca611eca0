using System.Globalization;
using System.Runtime.InteropServices;
using OrleansGeo.TestRunner;

using var stop = new CancellationTokenSource();
using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var onTermination = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
using var onHangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Stop);

var exitCode = await RunAsync();
return (int)(stop.IsCancellationRequested ? ExitCode.Interrupted : exitCode);

async Task<ExitCode> RunAsync()
{
    switch (args)
    {
        case ["test", .. var words] when Selection.Parse(words) is { } selection:
            return await TierRun.RunAsync(selection, stop.Token);
        case ["check", var seconds, .. var changedFiles]:
            return await CheckRun.RunAsync(changedFiles, int.Parse(seconds, CultureInfo.InvariantCulture), stop.Token);
        case ["record"]:
            return await CoverageRun.RunAsync(stop.Token);
        default:
            await Console.Error.WriteLineAsync(
                "usage: ./geo test [default|system|long|all] [NAME]; a name has letters, digits, '.' and '_'");
            return ExitCode.Usage;
    }
}

void Stop(PosixSignalContext signal)
{
    signal.Cancel = true;
    stop.Cancel();
}
