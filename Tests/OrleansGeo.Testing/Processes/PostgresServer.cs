using System.Globalization;
using System.Net;
using Npgsql;

namespace OrleansGeo.Testing;

/// <summary>
/// A real PostgreSQL server on loopback with its data in a temporary folder. PostgreSQL refuses to run as root, so root starts it as the
/// user 'postgres' or 'nobody'.
/// </summary>
public sealed class PostgresServer : IDisposable
{
    private static readonly string[] s_folders =
        [.. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':'), .. InstalledVersions()];

    private readonly string _root;
    private readonly List<string> _as;
    private readonly PostgresPlace _place;

    private PostgresServer(string root, List<string> asUser, PostgresPlace place)
    {
        (_root, _as, _place) = (root, asUser, place);
        Data = Path.Combine(root, "data");
        Port = FreePorts.Next();
    }

    /// <summary>
    /// The folder for the data of servers. It is in memory if there is room, because a busy disk can delay a server for seconds, and no
    /// test simulates the loss of a machine.
    /// </summary>
    public static string Temporary { get; } =
        Directory.Exists("/dev/shm") && new DriveInfo("/dev/shm").AvailableFreeSpace > 2L << 30 ? "/dev/shm" : Path.GetTempPath();

    public string Data { get; }

    public bool IsRunning => Processes().Count > 0;

    /// <summary>The process id of the running server, which is the parent of its other processes.</summary>
    public int Id => int.Parse(File.ReadLines(Path.Combine(Data, "postmaster.pid")).First(), CultureInfo.InvariantCulture);

    public int Port { get; }

    // The server uses no Unix sockets and no shared memory of the system, whose files would remain after a kill.
    private string Settings =>
        $"-p {Port} -c listen_addresses={_place.Listens} -c unix_socket_directories= -c shared_buffers=16MB -c max_connections=60 "
        + $"-c dynamic_shared_memory_type=mmap {_place.Settings}";

    public string ConnectionString =>
        $"Host={_place.Address};Port={Port.ToString(CultureInfo.InvariantCulture)};Username=postgres;Database=postgres";

    /// <summary>The reason why this machine cannot run servers; null if it can.</summary>
    public static string? Missing =>
        !OperatingSystem.IsLinux() ? "PostgreSQL servers are started on Linux only"
        : Binary("initdb") is null || Binary("postgres") is null ? "a PostgreSQL server (initdb, postgres) is not installed"
        : AsUser() is null ? "PostgreSQL refuses root, and there is neither a user 'postgres' nor 'nobody' to run it as"
        : null;

    /// <summary>Creates the data of a server and starts it.</summary>
    public static PostgresServer Start(PostgresPlace? place = null)
    {
        place ??= new("127.0.0.1", "127.0.0.1", "127.0.0.1/32", []);
        return Start(place, server =>
        {
            server.Do([server.PathOf("initdb"), "-D", server.Data, "-U", "postgres", "-Atrust", "--no-sync", "-EUTF8", "--locale=C"]);
            File.AppendAllText(Path.Combine(server.Data, "pg_hba.conf"), $"host all all {place.Clients} trust\n");
        });
    }

    /// <summary>Copies this running server, and starts the copy as its standby. The server knows the standby by its name.</summary>
    public PostgresServer StartStandby(string name) => Start(_place, server => server.Do(
    [
        PathOf("pg_basebackup"), "-D", server.Data, "--write-recovery-conf", "--checkpoint=fast", "--no-sync",
        "-d", $"host={_place.Address} port={Port.ToString(CultureInfo.InvariantCulture)} user=postgres application_name={name}",
    ]));

    /// <summary>Returns the path of a program of this server's version.</summary>
    public string PathOf(string program) => _place.Programs is { } folder ? Path.Combine(folder, program) : Binary(program)!;

    /// <summary>Starts the server again.</summary>
    public void Launch()
    {
        // The pools of this process may have connections to the earlier server. The next test that takes one would fail.
        NpgsqlConnection.ClearAllPools();
        var log = Path.Combine(_root, "log");
        try
        {
            Do([PathOf("pg_ctl"), "-D", Data, "-w", "-t", "60", "-l", log, "-o", Settings, "start"]);
        }
        catch (InvalidOperationException failure)
        {
            throw new InvalidOperationException($"{failure.Message}\n{string.Join('\n', File.ReadLines(log).TakeLast(10))}", failure);
        }
    }

    /// <summary>Kills all processes of the server at once, like the loss of a machine.</summary>
    public void Kill()
    {
        foreach (var process in Processes())
        {
            Posix.Signal(process, "KILL", mayFail: true);
        }

        while (Processes().Count > 0)
        {
            Thread.Yield();
        }

        File.Delete(Path.Combine(Data, "postmaster.pid"));
    }

    /// <summary>Stops the server gracefully.</summary>
    public void Stop() => Do([PathOf("pg_ctl"), "-D", Data, "-m", "fast", "-w", "stop"]);

    /// <summary>Pauses all processes of the server: connections stay open, but there are no answers.</summary>
    public void Pause() => Processes().ForEach(process => Posix.Signal(process, "STOP", mayFail: true));

    /// <summary>Continues all processes of the server.</summary>
    public void Resume() => Processes().ForEach(process => Posix.Signal(process, "CONT", mayFail: true));

    /// <summary>Copies the files of the stopped server.</summary>
    public string BackUp()
    {
        var to = Path.Combine(_root, "backup-" + Guid.NewGuid().ToString("N"));
        Posix.Run(["cp", "-a", Data, to]);
        return to;
    }

    /// <summary>Replaces the files of the server with a copy.</summary>
    public void Restore(string backup)
    {
        Directory.Delete(Data, true);
        Posix.Run(["cp", "-a", backup, Data]);
    }

    public void Dispose()
    {
        Processes().ForEach(process => Posix.Signal(process, "KILL", mayFail: true));
        Directory.Delete(_root, true);
    }

    private static PostgresServer Start(PostgresPlace place, Action<PostgresServer> createData)
    {
        var root = Directory.CreateDirectory(Path.Combine(place.Folder ?? Temporary, $"geo-pg-{Guid.NewGuid():N}")).FullName;
        var asUser = AsUser()!;
        var server = new PostgresServer(root, asUser.Count > 0 ? ["setpriv", .. asUser[..^1]] : [], place);
        try
        {
            if (asUser.Count > 0)
            {
                Posix.Run(["chown", asUser[^1], root]);
            }

            createData(server);
            server.Launch();
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    // Finds the server and its child processes: only they have this working directory.
    private List<int> Processes()
    {
        var found = new List<int>();
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out var id) && WorksInData(folder))
            {
                found.Add(id);
            }
        }

        return found;
    }

    private bool WorksInData(string folder)
    {
        try
        {
            return new FileInfo(Path.Combine(folder, "cwd")).LinkTarget == Data;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private void Do(IEnumerable<string> command) => Posix.Run([.. _place.Inside, .. _as, .. command]);

    // The arguments of setpriv, followed by the name of the user; null if the current user is not root.
    private static List<string>? AsUser()
    {
        if (Environment.UserName != "root")
        {
            return [];
        }

        var users = File.ReadLines("/etc/passwd").Select(line => line.Split(':')[0]).ToHashSet();
        var user = users.Contains("postgres") ? "postgres" : users.Contains("nobody") ? "nobody" : null;
        return user is null ? null : [$"--reuid={user}", "--clear-groups", user];
    }

    /// <summary>Returns the path of a program of the server, or null.</summary>
    public static string? Binary(string name) => s_folders.Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);

    private static IEnumerable<string> InstalledVersions() =>
        Directory.Exists("/usr/lib/postgresql")
            ? Directory.EnumerateDirectories("/usr/lib/postgresql").Select(folder => Path.Combine(folder, "bin"))
            : [];
}

/// <summary>
/// The place of a server: its address, the addresses on which it listens, the allowed clients, and the command prefix that runs a command
/// there.
/// </summary>
public sealed record PostgresPlace(string Address, string Listens, string Clients, IReadOnlyList<string> Inside)
{
    /// <summary>The parent folder of the server's files; null for <see cref="PostgresServer.Temporary"/>.</summary>
    public string? Folder { get; init; }

    /// <summary>The folder with the programs of the server; null for the installed ones.</summary>
    public string? Programs { get; init; }

    /// <summary>Further options of the command <c>postgres</c>.</summary>
    public string Settings { get; init; } = "";
}
