using System.Diagnostics;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>The programs of Kubernetes, from the folder in the variable <c>GEO_KUBERNETES</c> or from <c>PATH</c>.</summary>
internal static class LabPrograms
{
    private static readonly string[] s_needed = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl", "helm"];

    /// <summary>The reason why this machine cannot run the laboratory; null if it can.</summary>
    public static string? Missing => s_needed.Where(static name => Find(name) is null).ToArray() is [_, ..] names
        ? $"these programs are neither on PATH nor in the folder GEO_KUBERNETES: {string.Join(", ", names)}. Get them with 'micromamba "
            + "create -p kube -c conda-forge etcd kubernetes-server kubernetes-client kubernetes-helm', and set GEO_KUBERNETES=kube/bin"
        : PostgresServer.Missing;

    /// <summary>Returns the command line of a program.</summary>
    public static ProcessStartInfo Command(string name, params IEnumerable<string> arguments) => new(Find(name)!, arguments);

    private static string? Find(string name) =>
        $"{Environment.GetEnvironmentVariable("GEO_KUBERNETES")}:{Environment.GetEnvironmentVariable("PATH")}"
            .Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => Path.Combine(SourceTree.Root, folder, name)).FirstOrDefault(File.Exists);
}
