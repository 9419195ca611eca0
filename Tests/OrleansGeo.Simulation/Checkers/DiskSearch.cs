using System.Text;
using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation;

/// <summary>Seeks a text in everything that a node stores: rows, old versions, records and logs.</summary>
internal static class DiskSearch
{
    /// <summary>Describes the first pair that has the text; null if there is none.</summary>
    public static string? Find(Node node, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        using var cursor = node.Storage.OpenCursor([], [0xFF]);
        for (var isValid = cursor.SeekAtOrAfter([]); isValid; isValid = cursor.MoveNext())
        {
            if (cursor.Key.IndexOf(bytes) >= 0 || cursor.Value.IndexOf(bytes) >= 0)
            {
                var kind = cursor.Key[0] switch
                {
                    0x02 => "a log",
                    0x03 => "the record of a request",
                    0x04 => "a version",
                    _ => "a record",
                };
                return $"{kind} of {node.Id} has an erased value, at the key {Convert.ToHexString(cursor.Key)}";
            }
        }

        return null;
    }
}
