using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Divvy.Store.Disk;

/// <summary>A file that is appended to past the system's cache (O_DIRECT), so that it leaves no dirty pages for a
/// synchronisation of the log to wait for. That takes whole blocks from aligned memory; the part of a block at the end
/// goes the usual way, and is written again when it is whole. Not thread-safe.</summary>
internal sealed partial class DirectFile : IDiskFile
{
    private const int BlockBytes = 4096;
    private const int BufferBytes = 1 << 20;
    private const int WriteOnly = 1;
    private const int CloseOnExec = 0x80000;

    private readonly IDiskFile usual;
    private readonly SafeFileHandle direct;
    private readonly string path;
    private readonly Memory<byte> buffer;
    private long written;
    private int held;

    private DirectFile(IDiskFile usual, SafeFileHandle direct, string path)
    {
        (this.usual, this.direct, this.path) = (usual, direct, path);
        var memory = GC.AllocateUninitializedArray<byte>(BufferBytes + BlockBytes, pinned: true);
        var skipped = (int)(-Marshal.UnsafeAddrOfPinnedArrayElement(memory, 0) & (BlockBytes - 1));
        buffer = memory.AsMemory(skipped, BufferBytes);
    }

    public string Name => usual.Name;

    public long Length => written + held;

    /// <summary>Takes over an empty file; leaves it as it is where the system cannot write directly.</summary>
    public static IDiskFile Around(IDiskFile empty, string path)
    {
        var flag = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => 0x4000,
            Architecture.Arm64 => 0x10000,
            _ => 0,
        };
        var descriptor = OperatingSystem.IsLinux() && flag != 0 ? Open(path, WriteOnly | CloseOnExec | flag) : -1;
        return descriptor < 0 ? empty : new DirectFile(empty, new SafeFileHandle(descriptor, ownsHandle: true), path);
    }

    public int Read(long offset, Span<byte> buffer)
    {
        WriteHeld();
        return usual.Read(offset, buffer);
    }

    public void Write(long offset, ReadOnlySpan<byte> data)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(offset, Length);
        while (!data.IsEmpty)
        {
            var taken = Math.Min(data.Length, BufferBytes - held);
            data[..taken].CopyTo(buffer.Span[held..]);
            data = data[taken..];
            held += taken;
            if (held == BufferBytes)
                WriteHeld();
        }
    }

    public void SetLength(long length) => ArgumentOutOfRangeException.ThrowIfNotEqual(length, Length);

    public void Flush()
    {
        WriteHeld();
        usual.Flush();
    }

    public void Dispose()
    {
        direct.Dispose();
        usual.Dispose();
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    private void WriteHeld()
    {
        var whole = held - (held % BlockBytes);
        PhysicalDisk.Try(
            $"write {whole} bytes at {written} of {path}",
            () => RandomAccess.Write(direct, buffer.Span[..whole], written));
        buffer[whole..held].CopyTo(buffer);
        (written, held) = (written + whole, held - whole);
        usual.Write(written, buffer.Span[..held]);
    }
}
