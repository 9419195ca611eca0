using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Hosting;

/// <summary>Reads the identity of nodes from their data folders, for hosts that check it before they start.</summary>
internal static class EmbeddedData
{
    private static readonly byte[] s_end = [0xff, 0xff, 0xff, 0xff];

    /// <summary>Returns the identity in a node's folder; null if there is no node yet. Opens and locks the storage meanwhile.</summary>
    public static NodeIdentity? ReadIdentity(string folder, NodeRecord node)
    {
        var path = Path.Combine(folder, node.Id.ToString());
        return Directory.Exists(path) ? ReadIdentityAt(path, node.Name) : null;
    }

    /// <summary>Returns the identity in a storage folder; null if there is no node yet. Opens and locks the storage meanwhile.</summary>
    public static NodeIdentity? ReadIdentityAt(string path, string name)
    {
        using var storage = NodeStorage.Open(path);
        using var cursor = storage.OpenCursor([], s_end);
        cursor.SeekAtOrAfter([]);

        // The first write of a node contains its identity. Only a joining node writes something earlier: its token.
        return cursor.IsValid && !NodeStore.IsJoining(storage) ? NodeStore.ReadIdentity(storage, name) : null;
    }

    /// <summary>True if the exception says that the data cannot be used. Its message is for the user.</summary>
    public static bool IsRefusal(Exception reason) => reason is StorageUnavailableException or StorageCorruptException or CodecException;
}
