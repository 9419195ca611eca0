namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>Runs a command in a private mount namespace in which only some folders are writable. Other processes see no change.</summary>
internal static class ReadOnlyRoot
{
    // The folders become mounts of their own, which are not in the list. A listed mount of another test may be gone when its turn comes.
    private const string Script = """
        set -e
        mounts=$(findmnt --raw --noheadings --output TARGET | grep -Ev '^/(proc|sys|dev)(/|$)')
        while [ "$1" != -- ]; do mount --no-mtab --bind "$1" "$1"; shift; done
        shift
        for target in $mounts; do mount --no-mtab -o remount,bind,ro "$target" 2>/dev/null || true; done
        exec "$@"
        """;

    private static readonly Lazy<bool> s_isPossible = new(static () =>
    {
        var probe = Around(["test", "!", "-w", "/", "-a", "-w", Path.GetTempPath()], [Path.GetTempPath()]);
        return Environment.UserName == "root" && InstalledTool.Run("env", probe, "no pod was started").Code == 0;
    });

    /// <summary>Whether this machine allows it.</summary>
    public static bool IsPossible => s_isPossible.Value;

    /// <summary>Returns the command line. The command keeps the id of the started process.</summary>
    public static string[] Around(string[] command, IEnumerable<string> writable) =>
        ["unshare", "--mount", "--propagation", "private", "sh", "-c", Script, "sh", .. writable, "--", .. command];
}
