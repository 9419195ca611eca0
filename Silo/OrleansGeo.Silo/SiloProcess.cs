using System.Net;
using Microsoft.AspNetCore.DataProtection;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.Api;
using OrleansGeo.Api.Files;
using OrleansGeo.Clustering;
using OrleansGeo.Grains;
using OrleansGeo.Hosting;
using OrleansGeo.Security;
using OrleansGeo.Storage;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Silo;

/// <summary>Runs the process: a silo, its node, and the node's REST interface.</summary>
internal static class SiloProcess
{
    /// <summary>Runs until a signal, or until the node stops itself.</summary>
    public static Task<int> RunAsync(SiloSettings settings) => RunAsync(settings, static _ => Task.CompletedTask);

    /// <summary>Does the same, and begins a task when REST listens. Its token is cancelled when the process stops.</summary>
    public static async Task<int> RunAsync(SiloSettings settings, Func<CancellationToken, Task> started)
    {
        try
        {
            var seed = await Preflight.CheckAsync(settings);
            await using var app = Build(settings, seed);
            app.Lifetime.ApplicationStarted.Register(() => _ = started(app.Lifetime.ApplicationStopping));
            await RunUntilStoppedAsync(app);
            return Environment.ExitCode;
        }
        catch (Exception failure)
        {
            var (code, message) = (failure, failure.GetBaseException()) switch
            {
                (NodeRefusedException refused, _) => (ExitCodes.Usage, ExitCodes.LinesOf(refused)),
                (MembershipUnavailableException none, _) =>
                    (ExitCodes.Failed, $"geo-silo: {none.Message} For a new cluster, prepare the databases with 'geo-silo init'."),
                (ControlUnavailableException unknown, _) => (ExitCodes.Failed, $"geo-silo: {unknown.Message}"),
                (_, JoinRefusedException refused) => (ExitCodes.Usage, $"geo-silo: The cluster rejected this node: {refused.Message}."),
                (_, UnusableFileException unusable) => (ExitCodes.Usage, $"geo-silo: {unusable.Message}"),

                // For example, the disk has no space left.
                (_, StorageFailedException storage) => (ExitCodes.Failed, $"geo-silo: {storage.Message}"),

                // The next start sets the data aside.
                (_, StorageCorruptException damage) => (ExitCodes.Failed, $"geo-silo: {damage.Message}"),
                (_, var cause) => (ExitCodes.Failed, $"geo-silo: the node could not run: {cause.Message}\n{failure}"),
            };
            await Console.Error.WriteLineAsync(message);
            return code;
        }
    }

    private static async Task RunUntilStoppedAsync(WebApplication app)
    {
        var stopping = app.Lifetime.ApplicationStopping;
        try
        {
            await app.RunAsync();
        }
        catch (Exception failure) when (stopping.IsCancellationRequested && IsCancellation(failure))
        {
            // A signal cancelled the start. The process exits normally.
        }

        static bool IsCancellation(Exception failure) => failure is OperationCanceledException or OrleansLifecycleCanceledException
            || (failure is AggregateException several && several.InnerExceptions.All(IsCancellation));
    }

    private static WebApplication Build(SiloSettings settings, ClusterSeed seed)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ApplicationName = typeof(SiloProcess).Assembly.GetName().Name });
        builder.WebHost.UseKestrelCore();
        builder.Services.AddGeoApi();
        builder.Services.AddGeoConsole();
        if (settings.Data is { } data)
        {
            // The temporary folder of a container is small, and Kubernetes evicts a pod that fills it.
            builder.Services.AddSingleton(new ImportFolder(data) { FreeBytesMin = 2L * settings.MinFreeDiskMb * 1024 * 1024 });
        }

        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            var address = IPAddress.Parse(settings.HttpAddress);
            kestrel.Listen(address, settings.HttpPort, settings.Security.AddTo);
            if (settings.SqlPort != 0)
            {
                kestrel.Listen(address, settings.SqlPort, settings.Security.UsePostgres);
            }
        });
        builder.Services.AddRoutingCore();
        var hasStarted = SiloLogging.Add(builder.Logging, settings);
        SiloTelemetry.Add(builder, settings);
        if (settings.RestartWaitSeconds > 0)
        {
            builder.Services.AddSingleton<IHostLifetime>(services => ActivatorUtilities.CreateInstance<RestartWait>(services, settings));
        }

        // The silo is registered before the web server. So it stops after the last response. The node hands over its leases before either
        // stops.
        builder.UseOrleans(silo => Configure(silo, settings, seed));
        StartGate.Add(builder.Services);
        settings.Security.AddTo(builder.Services);
        RemoveKeyRing(builder.Services);
        var app = builder.Build();
        app.Lifetime.ApplicationStarted.Register(hasStarted);
        StartGate.Use(app, settings.Name!);
        app.MapGeoApi();
        app.MapGeoConsole();
        if (settings.Dashboard)
        {
            SiloDashboard.Map(app);
        }

        return app;
    }

    // Authentication adds ASP.NET Core's Data Protection, whose hosted service writes a key to the home folder, or warns that it
    // cannot. The node protects nothing with that key: it has no cookies and no forms.
    private static void RemoveKeyRing(IServiceCollection services)
    {
        var loaders = services.Where(static service => service.ServiceType == typeof(IHostedService)
            && service.ImplementationType?.Assembly == typeof(DataProtectionOptions).Assembly);
        loaders.ToList().ForEach(loader => services.Remove(loader));
    }

    /// <summary>Configures a silo. The settings must have been checked.</summary>
    internal static void Configure(ISiloBuilder silo, SiloSettings settings, ClusterSeed seed)
    {
        var address = IPAddress.Parse(settings.Address);
        switch (settings.Clustering)
        {
            case []:
                var primary = new IPEndPoint(IPAddress.Loopback, settings.PrimarySiloPort ?? settings.SiloPort);
                silo.UseLocalhostClustering(settings.SiloPort, settings.GatewayPort, primary, settings.ServiceId, seed.ClusterId);
                break;
            case [var connectionString]:
                silo.UseAdoNetClustering(clustering =>
                {
                    clustering.Invariant = "Npgsql";
                    clustering.ConnectionString = connectionString;
                });
                break;
            case var databases:
                silo.UseMajorityClustering(clustering => ClusterDatabases.Fill(clustering, databases));
                break;
        }

        if (settings.Clustering.Count > 0)
        {
            silo.ConfigureEndpoints(address, settings.SiloPort, settings.GatewayPort, listenOnAnyHostAddress: false);
        }

        silo.Configure<ClusterOptions>(cluster =>
        {
            cluster.ServiceId = settings.ServiceId;
            cluster.ClusterId = seed.ClusterId;
        });
        settings.Security.AddTo(silo);
        GrainStorages.Add(silo, settings.GrainStorage);
        SiloTelemetry.Add(silo);
        SiloSuccession.AddTo(silo, settings);
        SilentSiloWatch.AddTo(silo);
        if (settings.Dashboard)
        {
            SiloDashboard.Add(silo);
        }

        silo.AddGeoNode(settings, () => seed);
        if (seed.Find(settings.Name) is not null)
        {
            silo.Services.AddSingleton(IFirstStart.Of(settings, seed.ClusterId));
            silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, FirstStartRemoval>();
        }
    }
}
