using System.Security.Cryptography;
using System.Text;
using OrleansGeo.Api.Watching;

namespace OrleansGeo.WebConsole.Backups;

/// <summary>What the operations of the last day tell about backups. Pure.</summary>
internal static class BackupOperations
{
    public static bool IsOfBackups(OperationInfo one) => one.Kind is "backup" or "verify-backup" or "delete-backup" or "restore";

    /// <summary>
    /// Listing a location reads a file of each backup. So its page changes only with an operation on backups, and once a minute for what
    /// other clusters write there.
    /// </summary>
    public static string VersionOf(ClusterState state)
    {
        var operations = state.Operations.Where(IsOfBackups).Select(static one => $"{one.Id} {one.State} {one.Waits}");
        var facts = string.Join('\n', [$"{state.At.ToUnixTimeSeconds() / 60}", Headline.Stopped(state)?.Title, .. operations]);
        return $"\"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(facts)), 0, 12)}\"";
    }

    /// <summary>Returns the latest verification of a backup that has a result; null if there is none.</summary>
    public static OperationInfo? VerificationOf(ClusterState state, string location, BackupInfo backup) => state.Operations
        .Where(one => one.State is OperationState.Done or OperationState.Failed
            && one.Verified == new VerifiedBackup(new(location, backup.Name), backup.At.WallMillis / 1000))
        .MaxBy(static one => one.Ended);
}
