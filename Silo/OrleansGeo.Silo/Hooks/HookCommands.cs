using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace OrleansGeo.Silo.Hooks;

/// <summary>The commands that the Helm chart runs in a pod, before and after an upgrade.</summary>
internal static class HookCommands
{
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Creates the command 'roll'.</summary>
    public static Command MakeRoll() => Make(
        new("roll", "in a pod on Kubernetes: replaces the outdated pods of its namespace, one at a time"),
        static _ => static (kubernetes, nodes, waiter) => new Roll(kubernetes, nodes, waiter).RunAsync());

    /// <summary>Creates the command 'shrink'.</summary>
    public static Command MakeShrink()
    {
        var keep = new Option<string[]>("--keep")
        {
            Description = "STATEFULSET=PODS, once for each StatefulSet that stays",
            Required = true,
        };
        return Make(
            new("shrink", "in a pod on Kubernetes: decommissions the other nodes of its namespace, and deletes their disks") { keep },
            parsed =>
            {
                var kept = ParseKept(parsed.GetValue(keep)!);
                return (kubernetes, nodes, waiter) => new Shrink(kubernetes, nodes, waiter).RunAsync(kept);
            });
    }

    /// <summary>Parses the values of --keep.</summary>
    /// <exception cref="SiloRefusedException">A value is invalid.</exception>
    public static Dictionary<string, int> ParseKept(string[] texts)
    {
        var kept = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var text in texts)
        {
            if (text.Split('=') is not [{ Length: > 0 } set, var number]
                || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var pods) || !kept.TryAdd(set, pods))
            {
                throw new SiloRefusedException($"--keep {text} is invalid; it must be STATEFULSET=PODS, once for each StatefulSet.");
            }
        }

        return kept;
    }

    private static Command Make(Command command, Func<ParseResult, Func<KubernetesNamespace, RegionNodes, Waiter, Task>> parse)
    {
        var account = new Option<string>("--account")
        {
            Description = "the folder with token, ca.crt and namespace of the pod's service account",
            Required = true,
        };
        var host = new Option<string>("--host") { Description = "a host name in the certificate of the REST interface", Required = true };
        var authority = new Option<string?>("--authority") { Description = "the authority of this certificate; by default a public one" };
        var key = new Option<string>("--key-file") { Description = "a file with an API key that has the grant admin:*", Required = true };
        var wait = new Option<uint>("--wait-seconds")
        {
            Description = "seconds without progress after which the command fails",
            DefaultValueFactory = static _ => 900,
        };
        Array.ForEach<Option>([account, host, authority, key, wait], command.Add);
        command.SetAction((parsed, _) => ExitCodeOfAsync(async () =>
        {
            var (run, folder) = (parse(parsed), parsed.GetValue(account)!);
            using var api = ClientOf(Path.Combine(folder, "ca.crt"));
            api.BaseAddress = ApiServer();
            using var rest = ClientOf(parsed.GetValue(authority));
            rest.DefaultRequestHeaders.Host = parsed.GetValue(host);
            rest.DefaultRequestHeaders.Authorization = new("Bearer", Read(parsed.GetValue(key)!));
            await run(
                new(api, Read(Path.Combine(folder, "namespace")), () => Read(Path.Combine(folder, "token"))),
                new(rest),
                new(TimeProvider.System, TimeSpan.FromSeconds(parsed.GetValue(wait)), Console.Out));
        }));
        return command;
    }

    private static async Task<int> ExitCodeOfAsync(Func<Task> command)
    {
        try
        {
            return await ExitCodes.OfAsync(command);
        }
        catch (Exception failure) when (failure is HookFailedException or IOException or UnauthorizedAccessException or FormatException
            or CryptographicException)
        {
            await Console.Error.WriteLineAsync($"geo-silo: {failure.Message}");
            return failure is HookFailedException ? ExitCodes.Failed : ExitCodes.Usage;
        }
    }

    private static string Read(string path) => File.ReadAllText(path).Trim();

    private static Uri ApiServer()
    {
        if (Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST") is not { Length: > 0 } host
            || !ushort.TryParse(Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_PORT"), CultureInfo.InvariantCulture, out var port))
        {
            throw new SiloRefusedException("Run this command in a pod: KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is missing.");
        }

        return new UriBuilder("https", host, port).Uri;
    }

    private static HttpClient ClientOf(string? authority)
    {
        var handler = new SocketsHttpHandler { UseProxy = false, ConnectTimeout = s_callTimeout / 3 };
        if (authority is not null)
        {
            var policy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.ImportFromPemFile(authority);
            handler.SslOptions.CertificateChainPolicy = policy;
        }

        return new(handler) { Timeout = s_callTimeout };
    }
}
