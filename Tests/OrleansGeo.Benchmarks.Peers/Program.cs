using System.Runtime.InteropServices;
using OrleansGeo.Benchmarks;
using OrleansGeo.Benchmarks.Peers;
using OrleansGeo.Benchmarks.Peers.Clients;
using OrleansGeo.Benchmarks.Peers.Providers;
using OrleansGeo.Benchmarks.Peers.Silos;
using OrleansGeo.Benchmarks.Peers.Soak;
using OrleansGeo.Benchmarks.Peers.Tenants;
using OrleansGeo.Benchmarks.Peers.Tpcc;
using OrleansGeo.Benchmarks.Peers.Tpch;

// The benchmarks that start server processes. The comparison with etcd and PostgreSQL also starts this program again for its clients.
if (args is [ClientProcess.Command, var job])
{
    return await ClientProcess.MainAsync(job);
}

if (args is [WarmBench.Command, .. var warm])
{
    return await WarmBench.MainAsync(warm);
}

object? options = args switch
{
    [SiloBenchOptions.Soak or SiloBenchOptions.CatchUp, ..] => SiloBenchOptions.Parse(args, Console.Error),
    [ProviderBenchOptions.Command, ..] => ProviderBenchOptions.Parse(args, Console.Error),
    [TenantBenchOptions.Command, ..] => TenantBenchOptions.Parse(args, Console.Error),
    _ => PeerOptions.Parse(args, Console.Error),
};
if (options is null)
{
    return 2;
}

using var interrupted = new CancellationTokenSource();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Interrupt);
try
{
    if (options is ProviderBenchOptions providers)
    {
        return await new ProviderBench(providers, interrupted.Token).RunAsync() ? 0 : 1;
    }

    if (options is SiloBenchOptions onSilos)
    {
        var run = onSilos.Name == SiloBenchOptions.Soak ? SoakBench.RunAsync(onSilos, interrupted.Token)
            : CatchUpBench.RunAsync(onSilos, interrupted.Token);
        return await run ? 0 : 1;
    }

    if (options is TenantBenchOptions tenants)
    {
        await new TenantBench(tenants, Console.Out, interrupted.Token).RunAsync();
        return 0;
    }

    if (options is PeerOptions { Tpcc.DemoPorts.IsEmpty: false } onDemo)
    {
        await new TpccOnDemo(onDemo.Tpcc, onDemo.Rounds).RunAsync(Console.Out, interrupted.Token);
        return 0;
    }

    if (options is PeerOptions { Tpch: { Files: { } folder } tpch })
    {
        TpchScripts.WriteFiles(tpch, folder);
        return 0;
    }

    await PeerBench.RunAsync((PeerOptions)options, interrupted.Token);
    return 0;
}
catch (Exception) when (interrupted.IsCancellationRequested)
{
    await Console.Error.WriteLineAsync("interrupted; all servers have ended.");
    return 130;
}
catch (Exception failure)
{
    await Console.Error.WriteLineAsync(failure is BenchFailedException ? failure.Message : failure.ToString());
    return 1;
}

void Interrupt(PosixSignalContext signal)
{
    signal.Cancel = true; // The program must first end its servers.
    interrupted.Cancel();
}
