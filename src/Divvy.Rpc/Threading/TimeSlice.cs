using System.Runtime.InteropServices;

namespace Divvy.Rpc.Threading;

/// <summary>Asks Linux to schedule a thread in short time slices.</summary>
/// <remarks>A contended lock makes a .NET thread yield, and Linux then skips the rest of its slice. Behind a hundred
/// other threads, that is a wait of about 0.2 s for every yield. A thread with a short slice gets no more processor
/// time, but it gets it sooner. This needs no privilege. Linux before 6.12 ignores it.</remarks>
internal static class TimeSlice
{
    /// <summary>The shortest slice that Linux allows.</summary>
    public const ulong ShortNanoseconds = 100_000;

    /// <summary>The identifier that stands for the calling thread.</summary>
    public const nint CallingThread = 0;

    private const uint NormalPolicy = 0;

    /// <summary>Threads that this one starts, such as those of the pool, get the default slice.</summary>
    private const ulong ResetOnFork = 1;

    /// <summary>The number of <c>sched_setattr</c>, or 0 where it is unknown. That of <c>sched_getattr</c> follows it.
    /// Older C libraries have no functions for them.</summary>
    private static readonly nint setAttributes = !OperatingSystem.IsLinux() ? 0
        : RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => 314,
            Architecture.Arm64 => 274,
            _ => 0,
        };

    /// <summary>The number of <c>gettid</c>.</summary>
    private static readonly nint getThreadId = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 186 : 178;

    /// <summary>The slice of the calling thread; 0 if the system does not report one.</summary>
    public static ulong CurrentNanoseconds => TryRead(CallingThread, out var attributes) ? attributes.Runtime : 0;

    /// <summary>The system's identifier of the calling thread; null where slices cannot be set.</summary>
    public static nint? CurrentThreadId() =>
        TryRead(CallingThread, out var unused) ? SystemCall(getThreadId, 0, ref unused, 0, 0) : null;

    /// <summary>Gives a thread of this process the short slice or the default one, unless an operator has chosen a
    /// policy or a priority for it.</summary>
    public static void Set(nint thread, bool isShort)
    {
        if (!TryRead(thread, out var attributes) || attributes.Policy != NormalPolicy || attributes.Nice < 0)
            return;
        attributes.Runtime = isShort ? ShortNanoseconds : 0;
        attributes.Flags = ResetOnFork;

        // If a sandbox rejects the call, the thread keeps its slice.
        _ = SystemCall(setAttributes, thread, ref attributes, 0, 0);
    }

    private static bool TryRead(nint thread, out Attributes attributes)
    {
        attributes = default;
        try
        {
            return setAttributes != 0
                && SystemCall(setAttributes + 1, thread, ref attributes, Attributes.Bytes, 0) == 0;
        }
        catch (Exception missing) when (missing is DllNotFoundException or EntryPointNotFoundException)
        {
            return false;
        }
    }

    [DllImport("libc", EntryPoint = "syscall")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint SystemCall(nint number, nint thread, ref Attributes attributes, nint third, nint fourth);

    /// <summary>The first version of <c>struct sched_attr</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = Bytes)]
    private struct Attributes
    {
        public const int Bytes = 48;

        [FieldOffset(4)]
        public uint Policy;

        [FieldOffset(8)]
        public ulong Flags;

        [FieldOffset(16)]
        public int Nice;

        [FieldOffset(24)]
        public ulong Runtime;
    }
}
